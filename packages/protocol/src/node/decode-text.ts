import { DroverError } from '../errors/index.ts'

/**
 * Decodes text that a user gave, without its byte order mark. `source` names the file or stream in the error.
 * A NUL is valid UTF-8, but no text has one.
 */
export const decodeText = (bytes: Uint8Array, source: string): string => {
  try {
    if (bytes.includes(0)) throw new TypeError('the text has a NUL')
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch (cause) {
    throw new DroverError('request.invalid', `${source} isn't UTF-8 text: save it as UTF-8`, { cause })
  }
}
