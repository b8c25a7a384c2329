import type { HostResponse, HostOverview } from '@drover/protocol'
import { formatPackageList } from '@drover/protocol/summary'
import { DefinitionList, Section } from '../parts/section.tsx'
import { Time } from '../parts/text.tsx'
import { usageFacts, useUsage } from '../parts/usage.tsx'
import { formatHardware, formatMegabytes } from '../format.ts'

type Props = { readonly host: HostOverview; readonly details: HostResponse }

const NODE_STATE_LABELS = {
  absent: 'not registered',
  notReady: 'not Ready',
  ready: 'Ready',
  cordoned: 'cordoned',
} as const

const K3s = ({
  host: { cluster, version, member, leads, k3s },
  details: { seenAt, node, firewall },
}: Props) =>
  cluster !== null && (
    <Section title="k3s" age={seenAt['facts']}>
      <DefinitionList
        facts={[
          ['Version', version && `${version}, ${k3s ?? 'not started'}`],
          ['Node', node && NODE_STATE_LABELS[node]],
          ['etcd', member && `${member}${leads ? ', the leader' : ''}`],
          [
            'Firewall',
            firewall && [`${firewall.state}; `, <a href={`/c/${cluster}/ports`}>who can reach what</a>],
          ],
        ]}
      />
    </Section>
  )

const formatClockOffset = (ms: number): string =>
  `${Math.abs(ms).toLocaleString('en')} ms ${ms < 0 ? 'behind' : 'ahead of'} the coordinator`

const Machine = ({ host, details: { seenAt, inventory, clockOffsetMs } }: Props) =>
  inventory.hardware !== undefined && (
    <Section title="Machine" age={seenAt['hardware']}>
      <DefinitionList
        facts={[
          ['Hardware', `${inventory.hardware.cpu.brand}, ${formatHardware(host)}`],
          ['System', `${host.os}, kernel ${host.kernel}, ${host.arch}`],
          [
            'Data disk',
            `${formatMegabytes(host.freeMb)} free${host.fsyncUs === null ? '' : `; fsync p99 ${(host.fsyncUs / 1000).toFixed(1)} ms`}`,
          ],
          ['Clock', clockOffsetMs !== null && formatClockOffset(clockOffsetMs)],
        ]}
      />
    </Section>
  )

const describeLastUpdate = ({ isUnsupported, last }: NonNullable<HostResponse['osUpdates']>) => {
  if (isUnsupported) return 'not supported: Drover needs apt or dnf, and no image-based system'
  if (last === undefined) return 'none by Drover yet'
  const packages = last.count === 0 ? 'nothing to install' : formatPackageList(last)
  return [<Time at={last.at} />, ` (${last.install}): ${packages}`]
}

const OsUpdates = ({ details: { seenAt, osUpdates, rebootPending } }: Props) =>
  osUpdates !== undefined && (
    <Section title="OS updates" age={seenAt['facts']}>
      <DefinitionList
        facts={[
          ['Last update', describeLastUpdate(osUpdates)],
          [
            'Reboot',
            rebootPending
              ? `pending: ${rebootPending.reasons.join('; ')}`
              : osUpdates.isUnsupported
                ? 'unknown'
                : 'not needed',
          ],
        ]}
      />
    </Section>
  )

const Network = ({
  host,
  details: {
    seenAt,
    inventory: { network },
  },
}: Props) => {
  if (network === undefined) return null
  const { nics, defaultRoute: route } = network
  const addresses = ({ addresses: all }: (typeof nics)[number]): string =>
    all
      .filter(({ ip }) => !ip.startsWith('fe80:'))
      .map(
        ({ ip, prefix }) =>
          `${ip}/${String(prefix)}${host.cluster !== null && ip === host.ip ? ', its Node address' : ''}`,
      )
      .join('; ')
  const own = nics.filter(({ name }) => name !== 'lo').map((nic) => [nic.name, addresses(nic)] as const)
  return (
    <Section title="Network" age={seenAt['network']}>
      <DefinitionList
        facts={[
          ...own,
          [
            'Default route',
            route === null ? 'none' : `${route.via === null ? '' : `via ${route.via} `}on ${route.iface}`,
          ],
        ]}
      />
    </Section>
  )
}

const Usage = ({ host }: Pick<Props, 'host'>) => {
  const { usages, read } = useUsage({ host: host.name })
  return (
    <Section title="Usage" read={read}>
      <DefinitionList facts={usageFacts([host], usages)} />
      {usages.get(host.name) === null && host.silentSince === null && host.state === 'active' && (
        <p class="soft">
          A Drover agent before 0.41.0 doesn't report usage. To update it, run a{' '}
          <a href="/add">join command</a> on the host.
        </p>
      )}
    </Section>
  )
}

/** Shows everything that is known about a host, with the age of each section. */
export const HostDetails = (props: Props) => {
  const { enrolledAt, address, fingerprint, agentVersion, labels, textLabels } = props.details
  return (
    <>
      <K3s {...props} />
      <Usage host={props.host} />
      <Machine {...props} />
      <OsUpdates {...props} />
      <Network {...props} />
      <Section title="Enrolled">
        <DefinitionList
          facts={[
            ['Since', <Time at={enrolledAt} />],
            ['Connects from', address],
            ['Fingerprint', <code>{fingerprint}</code>],
            ['Drover agent', agentVersion],
            [
              'Labels',
              Object.entries({ ...labels, ...textLabels })
                .map((pair) => pair.join('='))
                .join(', '),
            ],
          ]}
        />
      </Section>
    </>
  )
}
