// Helm, k3s and the API server quote rejected input in their errors. A secret may appear there escaped,
// encoded, truncated or spread over several lines.

declare const btoa: (text: string) => string

const MASK = '[secret]'
/** Any substring of a secret with this length is masked, so that a partly quoted secret is found too. */
const PIECE_LENGTH = 12
/** Shorter secrets aren't masked, because they would match parts of ordinary words. */
const MIN_LENGTH = 4

export type SecretMask = (text: string) => string

const jsonEscaped = (text: string): string => JSON.stringify(text).slice(1, -1)

/** Go's JSON also escapes the characters of HTML. */
const goEscaped = (text: string): string =>
  jsonEscaped(text).replaceAll(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)

/**
 * Returns the base64 strings that can reveal a value. When the value is encoded as part of a longer text, its
 * base64 depends on its offset, and the first and last characters depend on the neighbouring bytes.
 */
const base64Forms = (text: string): readonly string[] => {
  const bytes = encodeURIComponent(text).replaceAll(/%(..)/g, (_found, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  )
  const inner = [0, 1, 2].map((skip) => btoa(bytes.slice(skip, bytes.length - ((bytes.length - skip) % 3))))
  return [btoa(bytes), ...inner.filter((form) => form.length >= 8)]
}

const formsOf = (value: string): readonly string[] => [
  value,
  value.replaceAll('\n', ' '),
  ...[jsonEscaped, goEscaped].flatMap((escape) => [escape(value), jsonEscaped(escape(value))]),
  encodeURIComponent(value),
  ...base64Forms(value),
  ...base64Forms(jsonEscaped(value)),
]

/** The pieces to look for, by their length. */
const piecesOf = (values: readonly string[]): ReadonlyMap<number, ReadonlySet<string>> => {
  const pieces = new Map<number, Set<string>>()
  for (const form of new Set(values.filter(({ length }) => length >= MIN_LENGTH).flatMap(formsOf))) {
    const length = Math.min(form.length, PIECE_LENGTH)
    const known = pieces.get(length) ?? new Set()
    for (let at = 0; at + length <= form.length; at += 1) {
      const piece = form.slice(at, at + length)
      if (piece.trim().length >= MIN_LENGTH) known.add(piece)
    }
    pieces.set(length, known)
  }
  return pieces
}

/** Creates a function that masks the values of named secrets in a message. */
export const createSecretMask = (values: readonly string[]): SecretMask => {
  if (values.length === 0) return (text) => text
  let pieces: ReturnType<typeof piecesOf> | undefined
  return (text) => {
    let masked = ''
    let end = -1
    for (let at = 0; at < text.length; at += 1) {
      const wasMasking = at <= end
      for (const [length, known] of (pieces ??= piecesOf(values)))
        if (known.has(text.slice(at, at + length))) end = Math.max(end, at + length)
      if (at >= end) masked += text.charAt(at)
      else if (!wasMasking) masked += MASK
    }
    return masked
  }
}
