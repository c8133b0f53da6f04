// The rules and the tools are those of the example service.
import service from '../../../../../real/examples/services/express/eslint.config.js';
import globals from '../../../../../real/examples/services/express/node_modules/globals/index.js';

export default [...service, { languageOptions: { globals: globals.browser } }];
