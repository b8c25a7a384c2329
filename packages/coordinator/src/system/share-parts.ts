/**
 * Returns an equal copy of a JSON value. Its parts may be shared with other values, so it must never be
 * mutated.
 */
export type PartSharer = <T>(value: T) => T

/** A part is forgotten after this many other parts have been seen, or at the latest after twice as many. */
const GENERATION_SIZE = 4_096
/** V8 already shares the short strings that it parses, and a large part is unlikely to repeat as a whole. */
const SHARED_CHARS = { min: 12, max: 2_048 } as const

/**
 * Creates a function that replaces each part of a value with an equal one that it has seen recently. Much of
 * what hosts report is the same on all of them, such as passed checks, kernel settings and hardware.
 */
export const createPartSharer = (): PartSharer => {
  let recent = new Map<string, unknown>()
  let older = new Map<string, unknown>()
  const copyOf = (value: unknown): unknown => {
    if (typeof value !== 'object') return value
    if (Array.isArray(value)) return value.map(share)
    const copy: Record<string, unknown> = { ...value }
    for (const name of Object.keys(copy)) copy[name] = share(copy[name])
    return copy
  }
  const share = (value: unknown): unknown => {
    if (value === null || (typeof value !== 'object' && typeof value !== 'string')) return value
    const text = JSON.stringify(value)
    if (text.length > SHARED_CHARS.max) return copyOf(value)
    if (typeof value === 'string' && text.length < SHARED_CHARS.min) return value
    const part = recent.get(text) ?? older.get(text) ?? copyOf(value)
    if (recent.size >= GENERATION_SIZE) [recent, older] = [new Map<string, unknown>(), recent]
    recent.set(text, part)
    return part
  }
  return share as PartSharer
}
