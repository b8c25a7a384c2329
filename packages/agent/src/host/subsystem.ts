declare const interfaces: unique symbol

type Args<Call> = Call extends (...args: infer A) => unknown ? A : never

/**
 * Describes one subsystem of a host, such as files or systemd units. `Reader` is its read-only interface,
 * which returns null for anything missing, and `Writer` is its read-write interface. For each mutating
 * method, the object has a function that names a call's target, such as a path.
 */
export type HostSubsystem<Reader, Writer extends Reader> = {
  readonly [Change in Exclude<keyof Writer, keyof Reader>]: (...args: Args<Writer[Change]>) => string
} & { readonly [interfaces]?: { readonly reader: Reader; readonly writer: Writer } }

type InterfacesOf<P> = P extends { readonly [interfaces]?: infer H } ? NonNullable<H> : never

export type SubsystemReader<P> = InterfacesOf<P> extends { readonly reader: infer R } ? R : never

export type SubsystemWriter<P> = InterfacesOf<P> extends { readonly writer: infer W } ? W : never

/** Names a mutation's target by its first argument, such as a path, unit or program. */
export const targetFromFirstArg = (name: string): string => name
