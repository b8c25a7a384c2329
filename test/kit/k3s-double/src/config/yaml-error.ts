import { YAMLParseError } from 'yaml'

type Known = { readonly text: string; readonly by: 'scanner' | 'parser' }

const KNOWN: Readonly<Record<string, Known>> = {
  BAD_INDENT: { text: 'did not find expected key', by: 'parser' },
  BLOCK_AS_IMPLICIT_KEY: { text: 'mapping values are not allowed in this context', by: 'scanner' },
  TAB_AS_INDENT: { text: 'found character that cannot start any token', by: 'scanner' },
  MISSING_CHAR: { text: 'found unexpected end of stream', by: 'scanner' },
}

/**
 * Converts a YAML parse error to the message that Go's yaml package would print. It only covers the cases
 * seen with real k3s.
 */
export function goYamlMessage(error: YAMLParseError): string {
  const unclosed = / end with a ([\]}])/.exec(error.message)?.[1]
  const line = error.linePos?.[0].line ?? 1
  const known: Known =
    unclosed === undefined
      ? (KNOWN[error.code] ?? { text: "could not find expected ':'", by: 'scanner' })
      : { text: `did not find expected ',' or '${unclosed}'`, by: 'parser' }
  // Go counts lines from zero, omits line zero, and adds one only for scanner errors.
  const reportedLine = known.by === 'parser' ? line - 1 : line
  return `yaml: ${line > 1 && reportedLine > 0 ? `line ${reportedLine}: ` : ''}${known.text}`
}
