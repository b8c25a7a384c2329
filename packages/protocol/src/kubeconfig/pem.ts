// Globals of both Node and browsers, which this package's compiler settings leave out.
declare const atob: (text: string) => string
declare const btoa: (text: string) => string

/** Encodes ASCII text, such as PEM, as base64. */
export const encodeBase64 = (text: string): string => btoa(text)

export const encodePem = (label: string, bytes: readonly number[]): string => {
  const lines = btoa(String.fromCharCode(...bytes)).replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`
}

/** Decodes a text that consists of one PEM block with this label. Returns null for anything else. */
export const decodePem = (label: string, text: string): readonly number[] | null => {
  const block = new RegExp(`^-----BEGIN ${label}-----\\r?\\n([^-]+)-----END ${label}-----\\s*$`)
  const [, body] = block.exec(text) ?? []
  try {
    return body === undefined ? null : Array.from(atob(body), (character) => character.charCodeAt(0))
  } catch {
    return null
  }
}
