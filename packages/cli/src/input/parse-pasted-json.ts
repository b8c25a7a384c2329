import { normalizePastedJson } from '@drover/protocol'

/** Returns null for invalid JSON. */
export const tryParseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/**
 * Parses JSON, tolerating the curly quotes and line breaks that chat and mail programs add. Returns null for
 * invalid JSON.
 */
export const parsePastedJson = (text: string): unknown =>
  tryParseJson(text) ?? tryParseJson(normalizePastedJson(text).replaceAll(/\s*\n\s*/g, ''))
