declare const halves: unique symbol

type Args<Call> = Call extends (...args: infer A) => unknown ? A : never

/**
 * Describes one subsystem of a host, such as files or units. The type carries its reader interface (missing
 * things are null, not errors) and its writer interface. The value maps each mutating method to a function
 * that names the method's target.
 */
export type Part<Reader, Writer extends Reader> = {
  readonly [Change in Exclude<keyof Writer, keyof Reader>]: (...args: Args<Writer[Change]>) => string
} & { readonly [halves]?: { readonly reader: Reader; readonly writer: Writer } }

type HalvesOf<P> = P extends { readonly [halves]?: infer H } ? NonNullable<H> : never

/** The read-only interface of a host subsystem. */
export type ReaderOf<P> = HalvesOf<P> extends { readonly reader: infer R } ? R : never

/** The read-write interface of a host subsystem. */
export type WriterOf<P> = HalvesOf<P> extends { readonly writer: infer W } ? W : never

/** Names a mutation's target by its first argument, such as a path, unit or program. */
export const first = (name: string): string => name
