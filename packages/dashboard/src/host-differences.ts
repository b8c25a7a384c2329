import { DAY_MS, type HostOverview } from '@drover/protocol'
import { formatDuration, isHostFree } from '@drover/protocol/summary'

/** A group of hosts that differ from the majority in one respect. `key` identifies the group in URLs. */
type HostDifference = {
  readonly key: string
  readonly what: string
  readonly explanation: string
  readonly hosts: readonly HostOverview[]
}

/** The most common host configuration, how many hosts have it, and how the others differ (most serious first). */
type HostComparison = {
  readonly usual: readonly string[]
  readonly alike: number
  readonly rest: readonly HostDifference[]
}

const FIELDS = [
  ['os', '', 'another system or release'],
  ['kernel', 'kernel ', 'a newer kernel only takes effect after a reboot'],
  ['arch', '', 'images have to be built for it'],
  ['version', 'k3s ', 'the spec of their cluster decides'],
  ['agent', 'Drover agent ', 'a new join command updates it'],
] as const

const groupByField = (hosts: readonly HostOverview[], field: (typeof FIELDS)[number][0]) =>
  [
    ...Map.groupBy(
      hosts.filter((host) => Boolean(host[field])),
      (host) => String(host[field]),
    ),
  ].toSorted(([, a], [, b]) => b.length - a.length)

const findUnhealthyHosts = (hosts: readonly HostOverview[], now: number): readonly HostDifference[] => {
  const fsyncs = hosts.flatMap(({ fsyncUs }) => fsyncUs ?? []).toSorted((a, b) => a - b)
  const median = fsyncs[Math.floor((fsyncs.length - 1) / 2)] ?? 0
  const longUnreachable = hosts.filter(
    ({ silentSince }) => silentSince !== null && now - silentSince >= DAY_MS,
  )
  const shortest = formatDuration(
    now - Math.max(0, ...longUnreachable.map(({ silentSince }) => silentSince ?? 0)),
  )
  return [
    {
      key: 'gone',
      what: `unreachable for ${shortest}`,
      explanation: 'bring them back, or replace or remove them',
      hosts: longUnreachable,
    },
    {
      key: 'clock',
      what: 'clock is off',
      explanation: 'certificates may be rejected; run `timedatectl set-ntp true` there',
      hosts: hosts.filter(({ clockMs }) => Math.abs(clockMs ?? 0) > 1_000),
    },
    {
      key: 'disk',
      what: 'slow disk',
      explanation: `fsync p99 is over ten times the usual ${(median / 1000).toFixed(1)} ms: the API is slow while such a server leads etcd`,
      hosts: hosts.filter(({ fsyncUs }) => (fsyncUs ?? 0) > 10 * median),
    },
  ]
}

export const compareHosts = (hosts: readonly HostOverview[], now: number): HostComparison => {
  const fields = FIELDS.map(([field, word, explanation]) =>
    groupByField(hosts, field).map(([value, some]) => ({
      key: `${field}:${value}`,
      what: `${word}${value}`,
      explanation,
      hosts: some,
    })),
  )
  const free = {
    key: 'free',
    what: 'not in a cluster',
    explanation: 'free to use in a spec',
    hosts: hosts.filter(isHostFree),
  }
  const withK3s = {
    key: 'has-k3s',
    what: 'has k3s, but no cluster',
    explanation: 'adopt it, or uninstall k3s there',
    hosts: hosts.filter((host) => host.cluster === null && !isHostFree(host)),
  }
  const rest = [
    ...findUnhealthyHosts(hosts, now),
    ...fields.flatMap((all) => all.slice(1)),
    withK3s,
    free,
  ].filter((one) => one.hosts.length > 0)
  return {
    usual: fields.flatMap(([commonest]) => commonest?.what ?? []),
    alike: hosts.length - new Set(rest.flatMap((one) => one.hosts)).size,
    rest,
  }
}
