import { useState } from 'preact/hooks'
import type { LiveCluster, NetworkCheck, PortsShown } from '@drover/protocol'
import { byName, count } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Answer, Missing } from '../parts/answer.tsx'
import { useField } from '../parts/field.tsx'
import { Findings } from '../parts/findings.tsx'
import { Mark } from '../parts/mark.tsx'
import { Part } from '../parts/part.tsx'
import { Table } from '../parts/table.tsx'
import { Text } from '../parts/text.tsx'
import { portsOf, portsSentence, reach, WHO } from '../reach.ts'
import { capital } from '../words.ts'

type Props = { readonly ports: PortsShown }

const Verdict = ({ from, port, host }: Readonly<Record<'from' | 'port' | 'host', string>>) => {
  const rules = useAnswer('host.rules', { params: { name: host } }).value
  const found = rules?.ruleset && reach(rules.ruleset, from, port)
  if (!found) return <output>Type an address, and a port such as 443 or 8472/udp.</output>
  const [isOpen, why] = found
  return (
    <output>
      <Mark is={isOpen ? 'well' : 'lost'} />
      <b>{isOpen ? 'Yes.' : 'No.'}</b> <Text>{why}</Text>
      {!rules.inForce && ` These rules aren't in force on ${host} yet.`}
    </output>
  )
}

const Check = ({ ports: { cluster, admins } }: Props) => {
  const hosts = usePage()
    .live.hosts.filter((host) => host.cluster === cluster)
    .toSorted((a, b) => byName(String(b.role), String(a.role)) || byName(a.name, b.name))
  const [from, port, host] = [useField(admins[0]?.split('/')[0]), useField('6443'), useField(hosts[0]?.name)]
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
      <Verdict from={from.value.trim()} port={port.value.trim()} host={host.value} />
    </div>
  )
}

const Access = ({ ports: { openings, admins } }: Props) => {
  const cell = (from: string, role: string) => {
    const open = openings.filter(
      (one) =>
        one.from === from &&
        (one.on === 'all' || one.on === role || (one.on === 'one' && role === 'servers')),
    )
    const words = open
      .map(
        (one) =>
          `${portsOf(one)}${one.for.startsWith('firewall.') ? '' : ` ${one.for}`}${one.host === null ? '' : ` (only on ${one.host})`}`,
      )
      .join('; ')
    return [<span class="narrow">{role}: </span>, words || <span class="soft">nothing</span>]
  }
  const rows = Object.entries(WHO).map(([key, who]) => ({
    key,
    cells: () => [
      [capital(who), ...(key === 'admins' ? admins : [])].join(', '),
      cell(key, 'servers'),
      cell(key, 'agents'),
    ],
  }))
  return (
    <Table
      columns={[
        ['Who', 2],
        ['On the servers', 2],
        ['On the agents', 2],
      ]}
      rows={rows}
    />
  )
}

const Paths = ({ ports: { cluster } }: Props) => {
  const [check, setCheck] = useState<NetworkCheck | null>(null)
  return (
    useRight('operate') && (
      <Part title="Between hosts">
        <p class="does">
          <Act route="cluster.check-network" ask={{ params: { name: cluster } }} onDone={setCheck}>
            Probe the paths now
          </Act>
          <span class="soft" role="status">
            {check === null
              ? 'This takes 25 s at most, and changes nothing.'
              : `${count(check.paths.length, 'path')} probed${check.findings.length === 0 ? '; all are fine' : ''}.`}
          </span>
        </p>
        {check !== null && <Findings findings={check.findings} />}
      </Part>
    )
  )
}

/** The screen that shows which sources can reach which ports of a cluster. */
export const Ports = ({ cluster }: { readonly cluster: LiveCluster }) => {
  const { value: ports, refusal } = useAnswer(
    'cluster.ports',
    { params: { name: cluster.name }, query: {} },
    cluster,
  )
  if (ports === null) return <Missing refusal={refusal} />
  const isInForce = ports.openings.every(({ inForce, hosts }) => inForce === hosts)
  const force = isInForce
    ? 'These rules are in force on all its hosts.'
    : "These rules aren't in force on all its hosts yet."
  return (
    <>
      <Answer
        mark={isInForce ? 'well' : 'ask'}
        sentence={portsSentence(ports)}
        lines={[
          ports.closed
            ? force
            : 'Its spec has no `firewall`. If something else guards its hosts, open these ports there.',
        ]}
      />
      {ports.closed && (
        <Part title="Check">
          <Check ports={ports} />
        </Part>
      )}
      <Part title="Access">
        <Access ports={ports} />
        <p class="soft">
          Ping, DHCP and replies to a host's own requests are always allowed. Between pods, network policies
          decide. To change access, edit <a href={`/c/${cluster.name}/spec`}>firewall in the spec</a>.
        </p>
      </Part>
      <Paths ports={ports} />
    </>
  )
}
