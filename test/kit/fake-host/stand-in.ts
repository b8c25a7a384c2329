import { hostFrom, type HostWriter, type PartsWriter } from '@drover/agent'

/** Replacement methods for a host, grouped by subsystem. */
export type StandIns = { readonly [P in Exclude<keyof PartsWriter, 'pause'>]?: Partial<PartsWriter[P]> }

/** Returns a host with some methods replaced. Its firewall code uses the replacements too. */
export const standIn = (host: HostWriter, calls: StandIns): HostWriter => {
  const others = Object.entries(calls).map(([part, some]) => [
    part,
    { ...host[part as keyof StandIns], ...some },
  ])
  return hostFrom({ ...host, ...Object.fromEntries(others) } as PartsWriter)
}
