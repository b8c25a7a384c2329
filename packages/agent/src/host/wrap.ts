import { hostFrom, type HostWriter } from './host.ts'
import { PARTS } from './parts.ts'

type Parts = typeof PARTS

/** The qualified name of a mutating host method, such as `files.write`. */
export type ChangeName = { [P in keyof Parts]: `${P}.${keyof Parts[P] & string}` }[keyof Parts]

/**
 * Wraps each host mutation. It receives the method's name and target (such as a path or unit), and calls
 * `proceed` to run it.
 */
export type Around = <R>(name: ChangeName, what: string, go: () => Promise<R>) => Promise<R>

type Call = (...args: readonly unknown[]) => Promise<unknown>
type NameOf = (...args: readonly unknown[]) => string

/**
 * Returns a host whose mutations all go through `interceptor`. Used for the VETO check before each change,
 * and for fault injection and counting in tests.
 */
export const wrapChanges = (host: HostWriter, around: Around): HostWriter => {
  const through = (part: string, calls: object, changes: object): object =>
    Object.fromEntries(
      Object.entries(calls).map(([name, call]: [string, Call]): [string, Call] => {
        const nameOf = (changes as Readonly<Record<string, NameOf>>)[name]
        if (nameOf === undefined) return [name, call]
        const change = `${part}.${name}` as ChangeName
        return [name, (...args) => around(change, nameOf(...args), () => call(...args))]
      }),
    )
  const wrapped = Object.entries(PARTS).map(([part, changes]) => [
    part,
    through(part, host[part as keyof Parts], changes),
  ])
  return hostFrom({ ...host, ...Object.fromEntries(wrapped) } as HostWriter)
}
