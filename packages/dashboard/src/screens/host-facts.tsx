import type { Host, LiveHost } from '@drover/protocol'
import { Facts, Part } from '../parts/part.tsx'
import { Time } from '../parts/text.tsx'
import { hardwareOf, size } from '../words.ts'

type Props = { readonly host: LiveHost; readonly details: Host }

const NODES = {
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
    <Part title="k3s" age={seenAt['facts']}>
      <Facts
        facts={[
          ['Version', version && `${version}, ${k3s ?? 'not started'}`],
          ['Node', node && NODES[node]],
          ['etcd', member && `${member}${leads ? ', the leader' : ''}`],
          [
            'Firewall',
            firewall && [`${firewall.state}; `, <a href={`/c/${cluster}/ports`}>who can reach what</a>],
          ],
        ]}
      />
    </Part>
  )

const clockOf = (ms: number): string =>
  `${Math.abs(ms).toLocaleString('en')} ms ${ms < 0 ? 'behind' : 'ahead of'} the coordinator`

const Machine = ({ host, details: { seenAt, inventory, clockOffsetMs } }: Props) =>
  inventory.hardware !== undefined && (
    <Part title="Machine" age={seenAt['hardware']}>
      <Facts
        facts={[
          ['Hardware', `${inventory.hardware.cpu.brand}, ${hardwareOf(host)}`],
          ['System', `${host.os}, kernel ${host.kernel}, ${host.arch}`],
          [
            'Disk',
            `${size(host.freeMb)} free${host.fsyncUs === null ? '' : `; fsync p99 ${(host.fsyncUs / 1000).toFixed(1)} ms`}`,
          ],
          ['Clock', clockOffsetMs !== null && clockOf(clockOffsetMs)],
        ]}
      />
    </Part>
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
    <Part title="Network" age={seenAt['network']}>
      <Facts
        facts={[
          ...own,
          [
            'Default route',
            route === null ? 'none' : `${route.via === null ? '' : `via ${route.via} `}on ${route.iface}`,
          ],
        ]}
      />
    </Part>
  )
}

/** Shows everything that is known about a host, with the age of each section. */
export const HostFacts = (props: Props) => {
  const { enrolledAt, address, fingerprint, agentVersion, labels } = props.details
  return (
    <>
      <K3s {...props} />
      <Machine {...props} />
      <Network {...props} />
      <Part title="Enrolled">
        <Facts
          facts={[
            ['Since', <Time at={enrolledAt} />],
            ['Connects from', address],
            ['Fingerprint', <code>{fingerprint}</code>],
            ['Drover agent', agentVersion],
            [
              'Labels',
              Object.entries(labels)
                .map((pair) => pair.join('='))
                .join(', '),
            ],
          ]}
        />
      </Part>
    </>
  )
}
