import { useState } from 'preact/hooks'
import type { ClusterOverview, NetworkCheck, PortsResponse } from '@drover/protocol'
import { compareNames, pluralize } from '@drover/protocol/summary'
import { useQuery, usePage } from '../live/page-context.ts'
import { useModule } from '../on-demand/use-module.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { StatusHeadline, Loading } from '../parts/headline.tsx'
import { useField } from '../parts/field.tsx'
import { Findings } from '../parts/findings.tsx'
import { StatusIcon } from '../parts/status-icon.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'
import { FormattedText } from '../parts/text.tsx'
import {
  formatOpenPorts,
  summarizePublicPorts,
  describeReachability,
  PORT_SOURCE_LABELS,
} from '../port-reachability.ts'
import { capitalize } from '../format.ts'

type Props = { readonly ports: PortsResponse }

const ReachabilityResult = ({ from, port, host }: Readonly<Record<'from' | 'port' | 'host', string>>) => {
  const rules = useQuery('host.rules', { params: { name: host } }).value
  const firewall = useModule(() => import('../on-demand/firewall.ts'))
  const found = rules?.ruleset && firewall?.checkReachability(rules.ruleset, from, port)
  if (firewall === null) return <output>This check didn't load. Reload the page.</output>
  if (!found) return <output>Type an address, and a port such as 443 or 8472/udp.</output>
  const isOpen = found.source !== undefined
  return (
    <output>
      <StatusIcon is={isOpen ? 'well' : 'lost'} />
      <b>{isOpen ? 'Yes.' : 'No.'}</b> <FormattedText>{describeReachability(found)}</FormattedText>
      {!rules.inForce && ` These rules aren't in force on ${host} yet.`}
    </output>
  )
}

const ReachabilityForm = ({ ports: { cluster, admins } }: Props) => {
  const hosts = usePage()
    .live.hosts.filter((host) => host.cluster === cluster)
    .toSorted((a, b) => compareNames(String(b.role), String(a.role)) || compareNames(a.name, b.name))
  const from = useField(admins[0]?.split('/')[0])
  const port = useField('6443')
  const host = useField(hosts[0]?.name)
  return (
    <div class="question">
      <p>
        Can <input aria-label="Address" size={14} {...from} /> reach{' '}
        <input aria-label="Port" size={8} {...port} /> on{' '}
        <select aria-label="Host" {...host}>
          {hosts.map(({ name }) => (
            <option>{name}</option>
          ))}
        </select>
        ?
      </p>
      <ReachabilityResult from={from.value.trim()} port={port.value.trim()} host={host.value} />
    </div>
  )
}

/** Lists who can reach which ports, without roles that no host has and sources that can reach nothing. */
const AccessTable = ({ ports: { cluster, openings, admins, closed } }: Props) => {
  const hasAgents = usePage().live.hosts.some((host) => host.cluster === cluster && host.role === 'agent')
  const roles = hasAgents ? ['servers', 'agents'] : ['servers']
  const cell = (from: string, role: string) => {
    const open = openings.filter(
      (one) =>
        one.from === from &&
        (one.on === 'all' || one.on === role || (one.on === 'one' && role === 'servers')),
    )
    const lines = open.map((one) => (
      <span class="line">
        {formatOpenPorts(one)}{' '}
        <span class="soft">
          {!one.for.startsWith('firewall.') && one.for}
          {one.host !== null && ` (only on ${one.host})`}
        </span>
      </span>
    ))
    return open.length > 0 ? lines : <span class="soft">nothing</span>
  }
  const rows = Object.entries(PORT_SOURCE_LABELS)
    .filter(([key]) => openings.some(({ from }) => from === key))
    .map(([key, who]) => ({
      key,
      cells: () => [
        [capitalize(who), ...(key === 'admins' ? admins : [])].join(', '),
        ...roles.map((role) => cell(key, role)),
      ],
    }))
  const columns = roles.map((role) => [`On the ${role}`, hasAgents ? 2 : 4] as const)
  return <Table columns={[[closed ? 'Open to' : 'Needed by', 2], ...columns]} rows={rows} />
}

const NetworkProbe = ({ ports: { cluster } }: Props) => {
  const [check, setCheck] = useState<NetworkCheck | null>(null)
  return (
    useHasPermission('operate') && (
      <Section title="Between hosts">
        <p class="does">
          <ActionButton
            route="cluster.check-network"
            request={{ params: { name: cluster } }}
            onDone={setCheck}
          >
            Check the network
          </ActionButton>
          <span class="soft" role="status">
            {check === null
              ? 'This takes 25 s at most, and changes nothing.'
              : `${pluralize(check.paths.length, 'path')} probed${check.findings.length === 0 ? '; all are fine' : ''}.`}
          </span>
        </p>
        {check !== null && <Findings findings={check.findings} />}
      </Section>
    )
  )
}

/** The screen that shows which sources can reach which ports of a cluster. */
export const PortsScreen = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const { value: ports } = useQuery('cluster.ports', { params: { name: cluster.name }, query: {} }, cluster)
  if (ports === null) return <Loading />
  const isInForce = ports.openings.every(({ inForce, hosts }) => inForce === hosts)
  const forceMark = isInForce ? 'well' : 'ask'
  const force = isInForce
    ? 'These rules are in force on all its hosts.'
    : "These rules aren't in force on all its hosts yet."
  return (
    <>
      <StatusHeadline
        mark={ports.closed ? forceMark : null}
        sentence={summarizePublicPorts(ports)}
        lines={[ports.closed ? force : 'Its `firewall` is off. If the hosts have another, open these ports.']}
      />
      {ports.closed && (
        <Section title="Check">
          <ReachabilityForm ports={ports} />
        </Section>
      )}
      <Section title={ports.closed ? 'Open ports' : 'Ports that k3s needs'}>
        <AccessTable ports={ports} />
        <p class="soft">
          {ports.closed
            ? "Ping, DHCP and replies to a host's own requests are always allowed. Between pods, network policies decide. To change access, edit "
            : 'To close all other ports, add a '}
          <a href={`/c/${cluster.name}/spec`}>firewall in the spec</a>.
        </p>
      </Section>
      <NetworkProbe ports={ports} />
    </>
  )
}
