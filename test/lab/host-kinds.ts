import type { HostSpec } from './host-spec.ts'
import type { LabSpec } from './lab.ts'

/** Settings for a type of host that users commonly run. */
export type HostKind = {
  readonly host: Pick<HostSpec, 'suite' | 'without'>
  /** The hosts' networks, if they differ from the lab's default. */
  readonly lab?: Pick<LabSpec, 'bridges'>
}

const IPTABLES = ['iptables', 'ip6tables'].flatMap((family) =>
  ['', '-save', '-restore', '-apply', '-nft', '-legacy', '-nft-save', '-legacy-save'].map(
    (tool) => `/usr/sbin/${family}${tool}`,
  ),
)

/** The host types on which cluster creation is tested. */
export const HOST_KINDS = {
  'debian-12': { host: {} },
  'debian-13': { host: { suite: 'trixie' } },
  'without iptables': { host: { without: IPTABLES } },
  'IPv6 alone': { host: {}, lab: { bridges: [{ name: 'br0', address: 'fd0a::1/64' }] } },
} as const satisfies Readonly<Record<string, HostKind>>
export type HostKindName = keyof typeof HOST_KINDS
