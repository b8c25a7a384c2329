import { parseArgs } from 'node:util'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Host } from '../lab/host.ts'
import { missingLabRequirements } from '../lab/requirements.ts'
import { openDroverLab } from '../lab/drover/drover-lab.ts'
import { downloadOrPrepareK3sBinary } from '../lab/drover/k3s-binary.ts'
import { demoCreateCluster } from './create-cluster.ts'
import { createDemoTimer } from './clock.ts'
import { demoFirewall } from './firewall.ts'
import { demoRestore } from './restore.ts'
import { demoGrowCluster } from './grow.ts'
import { demoServerFailure } from './lose-server.ts'
import { print, printTitle } from './print.ts'
import { demoWebPage } from './show-page.ts'
import type { DemoContext } from './demo-context.ts'

type Chapter = (stage: DemoContext) => Promise<void>

/** The available demos, each with its number of servers and workers and its chapters. */
const STORIES: Readonly<
  Record<
    string,
    { readonly servers: number; readonly workers: number; readonly chapters: readonly Chapter[] }
  >
> = {
  'three-servers': {
    servers: 3,
    workers: 2,
    chapters: [demoCreateCluster, demoGrowCluster, demoServerFailure, demoWebPage],
  },
  'two-hosts': {
    servers: 1,
    workers: 1,
    chapters: [demoCreateCluster, demoFirewall, demoRestore, demoWebPage],
  },
}

const HELP = `npm run demo [-- --story NAME] [--keep]
Boots bare lab hosts, starts a coordinator, adds the hosts with join commands, and then runs one of these stories:
  three-servers  (default) deploy/examples/small.yaml creates a cluster of 1 server and 1 worker; grown.yaml grows it to
                 3 and 2; the etcd leader loses power, the API stays up, and the server comes back
  two-hosts      small.yaml; a firewall, with what a stranger reaches before and after; a snapshot, an accident, a restore
It takes everything down at the end; with --keep the cluster stays, and the last lines say how to use it.
`

/** Returns `count` host names, numbered from `first`. */
const namesFrom = (first: number, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `node-${String(first + at)}`)

const nonEmpty = (hosts: readonly Host[]): readonly [Host, ...Host[]] => {
  const [first, ...others] = hosts
  if (first === undefined) throw new Error('a story needs at least one server and one worker')
  return [first, ...others]
}

const demo = async (story: (typeof STORIES)[string], keep: boolean): Promise<void> => {
  const work = mkdtempSync(join(tmpdir(), 'drover-demo-'))
  const k3s = await downloadOrPrepareK3sBinary(work)
  print(`Drover demo, with ${k3s.description}`)
  const clock = createDemoTimer()
  const servers = namesFrom(1, story.servers)
  const workers = namesFrom(1 + story.servers, story.workers)
  const drover = await clock.time('lab and coordinator up', () =>
    openDroverLab({ name: 'demo', hosts: [...servers, ...workers], isReal: k3s.isReal, say: print }),
  )
  try {
    const hosts = (names: readonly string[]): readonly [Host, ...Host[]] =>
      nonEmpty(names.map((name) => drover.lab.host(name)))
    const stage = { drover, k3s, clock, servers: hosts(servers), workers: hosts(workers) }
    for (const chapter of story.chapters) await chapter(stage)
    printTitle('How long it took')
    print(clock.table())
    if (keep) {
      print(`The cluster stays up. To use drover as its admin:\n  ${drover.keep()}`)
      print('To take everything down: npm run lab -- --lab demo down')
    }
  } finally {
    if (!keep) {
      const left = await drover.close()
      print(`Left behind: ${JSON.stringify(left)}`)
    }
    rmSync(work, { recursive: true, force: true })
  }
  print(`Drover demo: done, with ${k3s.description}`)
}

const { values } = parseArgs({
  options: {
    story: { type: 'string', default: 'three-servers' },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
const story = STORIES[values.story]
if (values.help) print(HELP)
else if (story === undefined) {
  print(`There is no story ${JSON.stringify(values.story)}.\n${HELP}`)
  process.exitCode = 2
} else {
  const missing = missingLabRequirements()
  if (missing.length > 0) {
    print('The demo boots real systemd hosts. For that, this machine lacks:')
    for (const { what, how } of missing) print(`  ${what}: ${how}`)
    process.exitCode = 1
  } else await demo(story, values.keep)
}
