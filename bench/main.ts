import { loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { FAULTS } from '../test/lab/faults/catalogue.ts'
import { measureIdleAgent } from './agent-at-rest.ts'
import { measureAgentInCluster } from './agent-in-cluster.ts'
import { measureAgentUpdate } from './agent-update.ts'
import { measureAgentWithFirewall } from './agent-with-firewall.ts'
import { measureLosses } from './losses.ts'
import { measureNewRouter } from './new-router.ts'
import { measureApplication } from './application.ts'
import { measureBackupUpload } from './backup-upload.ts'
import { measureBookkeeping } from './bookkeeping.ts'
import { measureCommandStart } from './command-start.ts'
import { measureFailover } from './failover.ts'
import { measureFaults } from './faults.ts'
import { measureFirewall } from './firewall.ts'
import { measureFirewallFlush } from './firewall-flush.ts'
import { measureGrowToHa } from './grow-to-ha.ts'
import { measureKubectlFailover } from './kubectl-failover.ts'
import { measureMaintenance } from './maintenance.ts'
import { measureSickness } from './sickness.ts'
import { measureSetRestores } from './set-restores.ts'
import { measureVolumeCopies } from './volume-copies.ts'
import { measureVolumeBackups } from './volumes.ts'
import { measureApplications } from './application-health.ts'
import { measurePauses } from './pauses.ts'
import { measurePeers } from './peers.ts'
import { measurePlanner } from './planner.ts'
import { measureQuietCluster } from './quiet-cluster.ts'
import { measureRecovery } from './recovery.ts'
import { measureRelay } from './relay.ts'
import { measureHostReplacement } from './replace-host.ts'
import type { BenchOptions, BenchRow } from './row.ts'
import { measureS3Upload } from './s3-upload.ts'
import { measureScale } from './scale.ts'
import { measureAgentSessions } from './sessions.ts'
import { formatBenchTable } from './table.ts'
import { measureTemplatePlans } from './templates.ts'
import { measureVipFailover } from './vip.ts'

const BENCHES = [
  { name: 'agent-at-rest', takes: '3 min', measure: measureIdleAgent },
  { name: 'agent-guarded', takes: '3 min', measure: measureAgentWithFirewall },
  { name: 'agent-in-cluster', takes: '6 min', measure: measureAgentInCluster },
  { name: 'agent-update', takes: '1 min', measure: measureAgentUpdate },
  { name: 'new-router', takes: '12 min', measure: measureNewRouter },
  { name: 'application', takes: '30 min', measure: measureApplication },
  { name: 'sickness', takes: '30 min', measure: measureSickness },
  { name: 'bookkeeping', takes: '2 min', measure: measureBookkeeping },
  { name: 'command-start', takes: '1 min', measure: measureCommandStart },
  { name: 'copy', takes: '1 min', measure: measureBackupUpload },
  { name: 'failover', takes: '2 min', measure: measureFailover },
  { name: 'faults', takes: 'up to 2 hours', measure: measureFaults },
  { name: 'firewall', takes: 'seconds', measure: measureFirewall },
  { name: 'flushed', takes: '2 min', measure: measureFirewallFlush },
  { name: 'grown', takes: '4 min', measure: measureGrowToHa },
  { name: 'kubectl', takes: '9 min', measure: measureKubectlFailover },
  { name: 'maintenance', takes: '25 min', measure: measureMaintenance },
  { name: 'application-health', takes: '18 min', measure: measureApplications },
  { name: 'pauses', takes: '40 min', measure: measurePauses },
  { name: 'peers', takes: '1 hour', measure: (options) => measurePeers({ agents: 0, mbit: null }, options) },
  {
    name: 'peers-slow-line',
    takes: '3 hours',
    measure: (options) => measurePeers({ agents: 2, mbit: 20 }, options),
  },
  { name: 'planner', takes: 'seconds', measure: measurePlanner },
  { name: 'quiet', takes: '1 hour', measure: measureQuietCluster },
  { name: 'recovery', takes: '5 min', measure: measureRecovery },
  { name: 'relay', takes: '5 min', measure: measureRelay },
  { name: 'replaced', takes: '9 min', measure: measureHostReplacement },
  { name: 's3', takes: '3 min', measure: () => measureS3Upload(1000) },
  { name: 'scale', takes: '12 min', measure: measureScale },
  { name: 'sessions', takes: '17 min', measure: measureAgentSessions },
  { name: 'templates', takes: '2 min', measure: measureTemplatePlans },
  { name: 'vip', takes: '12 min', measure: measureVipFailover },
  { name: 'losses', takes: '25 min', measure: measureLosses },
  { name: 'set-restores', takes: '30 min', measure: measureSetRestores },
  { name: 'volume-copies', takes: '1 min', measure: measureVolumeCopies },
  { name: 'volumes', takes: '9 min', measure: measureVolumeBackups },
] as const satisfies readonly {
  readonly name: string
  readonly takes: string
  readonly measure: (options: BenchOptions) => Promise<readonly BenchRow[]>
}[]

const HELP = `npm run bench [-- NAME | --only NAME…]
npm run bench -- faults [FAULT…] [--site pair|ha]
npm run bench -- quiet|agent-in-cluster [--minutes N] [--site pair|ha]
npm run bench -- peers|peers-slow-line [--runs N]
npm run bench -- sessions [--hosts N] [--cluster-size N] [--profile FILE]
Measures, prints one table and asserts nothing; bench/README.md says how each figure comes about and what it does not prove.
${BENCHES.map(({ name, takes }) => `  ${name.padEnd(18)} ${takes}\n`).join('')}Faults: ${FAULTS.map(({ name }) => name).join(' ')}
`

const print = (text: string): void => void process.stdout.write(text)

/** Formats the machine's load average, which a reader needs to judge the results. */
const loadAverage = (): string =>
  loadavg()
    .map((figure) => figure.toFixed(2))
    .join(' ')

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', multiple: true, default: [] },
    site: { type: 'string' },
    minutes: { type: 'string' },
    hosts: { type: 'string', default: '10000' },
    'cluster-size': { type: 'string', default: '5' },
    runs: { type: 'string', default: '3' },
    profile: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
const named = [...values.only, ...positionals.slice(0, 1)]
const wanted = BENCHES.filter(({ name }) => named.length === 0 || named.includes(name))
const options: BenchOptions = {
  faults: positionals.slice(1),
  site: (['pair', 'ha'] as const).find((site) => site === values.site),
  minutes: values.minutes === undefined ? undefined : Number(values.minutes),
  hosts: Number(values.hosts),
  clusterSize: Number(values['cluster-size']),
  profile: values.profile,
  runs: Number(values.runs),
}

const unknownOf = (what: string, given: readonly string[], known: readonly { name: string }[]): string[] =>
  given.filter((one) => known.every(({ name }) => name !== one)).map((one) => `no ${what} "${one}"`)

const [problem] = [
  ...unknownOf('bench', named, BENCHES),
  ...unknownOf('fault', options.faults, FAULTS),
  ...(options.site === values.site ? [] : ['--site is pair or ha']),
  ...((options.minutes ?? 1) > 0 ? [] : ['--minutes is a positive number']),
  ...(['hosts', 'cluster-size', 'runs'] as const)
    .filter((name) => !/^[1-9]\d*$/.test(values[name]))
    .map((name) => `--${name} is a positive integer`),
]

if (values.help) print(HELP)
else if (problem === undefined) {
  const rows: BenchRow[] = []
  print(`load average at the beginning: ${loadAverage()}\n`)
  for (const { name, takes, measure } of wanted) {
    print(`${name} (${takes}) …\n`)
    rows.push(...(await measure(options)))
  }
  print(`load average at the end: ${loadAverage()}\n\n${formatBenchTable(rows)}`)
} else {
  process.stderr.write(`bench: ${problem}\n${HELP}`)
  process.exitCode = 2
}
