/** The file name of the spec's JSON Schema: beside a spec, in a release folder, and at the coordinator. */
export const SPEC_SCHEMA_FILE = 'drover-spec.schema.json'

/**
 * The first line of every spec that Drover writes, without a line break. Editors resolve the path relative to
 * the spec, so a command that writes a spec puts the schema beside it.
 */
export const SPEC_SCHEMA_COMMENT = `# yaml-language-server: $schema=./${SPEC_SCHEMA_FILE}`
