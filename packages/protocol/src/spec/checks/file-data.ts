import { parse } from 'yaml'
import { isIndentedTooDeeply } from '../parse/read-yaml.ts'

/** Larger files take too long to parse for a warning. */
const MAX_PARSED_CHARS = 32_768

export const isCheapToParse = (content: string): boolean =>
  content.length <= MAX_PARSED_CHARS && !isIndentedTooDeeply(content)

/** Reads one of a spec's files as k3s and Kubernetes do, in YAML 1.1. Undefined if it is invalid or too large. */
export const parseFileData = (content: string): unknown => {
  if (!isCheapToParse(content)) return undefined
  try {
    return parse(content, { version: '1.1', uniqueKeys: false, prettyErrors: false, logLevel: 'error' })
  } catch {
    return undefined
  }
}
