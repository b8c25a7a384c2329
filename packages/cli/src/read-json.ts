import { plainJson } from '@drover/protocol'

const parsed = (text: string): unknown => {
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
export const readJson = (text: string): unknown =>
  parsed(text) ?? parsed(plainJson(text).replaceAll(/\s*\n\s*/g, ''))
