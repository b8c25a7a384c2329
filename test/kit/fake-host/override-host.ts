import { createHostFromSubsystems, type HostWriter, type BaseHostWriter } from '@drover/agent'

/** Replacement methods for a host, grouped by subsystem. */
export type HostOverrides = {
  readonly [P in Exclude<keyof BaseHostWriter, 'pause'>]?: Partial<BaseHostWriter[P]>
}

/** Returns a host with some methods replaced. Its firewall code uses the replacements too. */
export const withHostOverrides = (host: HostWriter, calls: HostOverrides): HostWriter => {
  const others = Object.entries(calls).map(([part, some]) => [
    part,
    { ...host[part as keyof HostOverrides], ...some },
  ])
  return createHostFromSubsystems({ ...host, ...Object.fromEntries(others) } as BaseHostWriter)
}
