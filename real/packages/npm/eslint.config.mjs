// The rules and the tools are those of the example service.
export { default } from '../../examples/services/express/eslint.config.js';
