import { type CommandRunner, reachablePortsFrom } from '../lab/drover/port-probes.ts'
import { print, printTitle } from './print.ts'
import { applyExampleSpec, kubectl, type DemoContext } from './demo-context.ts'

/** SSH, HTTP and HTTPS, the API, the kubelet, a NodePort. */
const PORTS = [22, 80, 443, 6443, 10_250, 30_080]

/** Prints which ports of both hosts are reachable, by trying real connections instead of reading the rules. */
const scanPorts = async ({
  drover,
  servers: [server],
  workers: [worker],
}: DemoContext): Promise<ReadonlyMap<string, readonly number[]>> => {
  const views: readonly (readonly [string, CommandRunner, { readonly address: string }])[] = [
    [`a stranger reaches on ${server.name}`, drover.lab.stranger, server],
    [`a stranger reaches on ${worker.name}`, drover.lab.stranger, worker],
    [`you reach on ${server.name}`, drover.lab.admin, server],
    [`${worker.name} reaches on ${server.name}`, worker, server],
  ]
  const seen = await Promise.all(
    views.map(
      async ([label, from, of]) => [label, await reachablePortsFrom(from, of.address, PORTS)] as const,
    ),
  )
  for (const [label, ports] of seen) print(`  ${label.padEnd(32)} ${ports.join(', ') || 'nothing'}`)
  return new Map(seen)
}

/** Second chapter of the two-hosts demo: shows the reachable ports before and after the firewall is enabled. */
export const demoFirewall = async (stage: DemoContext): Promise<void> => {
  const {
    drover,
    servers: [server],
    workers: [worker],
  } = stage
  printTitle(`Without a firewall: who reaches which of the ports ${PORTS.join(', ')}`)
  await scanPorts(stage)
  printTitle('drover apply -f deploy/examples/small-firewall.yaml')
  await applyExampleSpec(stage, {
    file: 'small-firewall.yaml',
    takes: 'firewall on both hosts, tested from outside',
  })
  printTitle('With the firewall: the same ports again')
  const now = await scanPorts(stage)
  const strangers = [server, worker].map(({ name }) => now.get(`a stranger reaches on ${name}`)?.join())
  if (strangers.join(' ') !== ' 80,443') throw new Error(`a stranger reaches ${strangers.join(' and ')}`)
  printTitle('drover status')
  print(await drover.must(['status']))
  print(await kubectl(stage, 'get', 'nodes'))
}
