// Parts of these tests run in the page, so they have the stepper's rules.
export { default } from '../../crates/fencepost-report/src/page/stepper/eslint.config.mjs';
