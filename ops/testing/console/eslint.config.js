import js from "@eslint/js";

const MARKUP = "/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/";

export default [
  js.configs.recommended,
  {
    rules: {
      // tsc finds these, and knows the browser's names.
      "no-undef": "off",
      curly: "error",
      eqeqeq: ["error", "smart"],
      "prefer-const": "error",
      "no-eval": "error",
      "no-console": "error",
      "max-lines": ["error", 250],
      "no-restricted-globals": ["error", "name", "event", "status", "top", "parent", "open", "close", "stop", "length"],
      "no-restricted-syntax": [
        "error",
        { selector: `Identifier[name=${MARKUP}]`, message: "Users' text must stay text: use ui/elements.js." },
      ],
    },
  },
];
