import { createHostFromSubsystems, type HostWriter } from './host.ts'
import { HOST_SUBSYSTEMS } from './subsystems.ts'

type Subsystems = typeof HOST_SUBSYSTEMS

/** The qualified name of a mutating host method, such as `files.write`. */
export type HostMutationName = {
  [P in keyof Subsystems]: `${P}.${keyof Subsystems[P] & string}`
}[keyof Subsystems]

/**
 * Wraps each host mutation. It receives the method's name and target (such as a path or unit), and calls
 * `proceed` to run it.
 */
export type MutationInterceptor = <R>(
  name: HostMutationName,
  target: string,
  proceed: () => Promise<R>,
) => Promise<R>

type Call = (...args: readonly unknown[]) => Promise<unknown>
type TargetOf = (...args: readonly unknown[]) => string

/**
 * Returns a host whose mutations all go through `interceptor`. Used to check for /etc/drover/VETO before each
 * change, and in tests to inject faults and count changes.
 */
export const interceptMutations = (host: HostWriter, interceptor: MutationInterceptor): HostWriter => {
  const wrapSubsystem = (subsystem: string, calls: object, changes: object): object =>
    Object.fromEntries(
      Object.entries(calls).map(([name, call]: [string, Call]): [string, Call] => {
        const targetOf = (changes as Readonly<Record<string, TargetOf>>)[name]
        if (targetOf === undefined) return [name, call]
        const change = `${subsystem}.${name}` as HostMutationName
        return [name, (...args) => interceptor(change, targetOf(...args), () => call(...args))]
      }),
    )
  const wrapped = Object.entries(HOST_SUBSYSTEMS).map(([subsystem, changes]) => [
    subsystem,
    wrapSubsystem(subsystem, host[subsystem as keyof Subsystems], changes),
  ])
  return createHostFromSubsystems({ ...host, ...Object.fromEntries(wrapped) } as HostWriter)
}
