// Parses and renders templates. Like the entry point for specs, it loads YAML parsers.
export type { TemplateRef } from '../planner/template-ref.ts'
export { parseTemplate, type Template } from './parse-template.ts'
export { findPlaceholderWarnings } from './placeholder-warnings.ts'
export {
  fillPlaceholders,
  findMistypedLabel,
  labelKeysOf,
  labelsFromValues,
  missingLabelsOf,
  type TemplateHost,
} from './placeholders.ts'
export {
  commonAdminsOf,
  createAddonReader,
  labelKeysIn,
  secretNamesIn,
  versionQueryOf,
} from './references.ts'
export { renderTemplate } from './render.ts'
export type {
  TemplateBody,
  TemplateBox,
  TemplateCondition,
  TemplateProgress,
  TemplateResponse,
  TemplateSummary,
} from './resources.ts'
