// SPDX-License-Identifier: Apache-2.0
// The rules of scripts/lint: typescript-eslint's strict set, size limits, and a ban on markup.
import js from "@eslint/js";
import typescript from "typescript-eslint";

const markup = ["innerHTML", "outerHTML", "insertAdjacentHTML", "setHTMLUnsafe", "srcdoc"];

export default typescript.config({
  files: ["**/*.ts"],
  extends: [js.configs.recommended, typescript.configs.strictTypeChecked],
  languageOptions: { parserOptions: { projectService: true } },
  rules: {
    eqeqeq: "error",
    "max-len": ["error", { code: 100 }],
    "max-lines": ["error", { max: 300 }],
    "max-lines-per-function": ["error", { max: 70 }],
    "no-restricted-properties": [
      "error",
      ...markup.map((property) => ({ property, message: "Build elements with h() from dom.ts." })),
    ],
    "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
    "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
  },
});
