import { parseArgs } from 'node:util'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { missingLabRequirements } from '../lab/requirements.ts'
import { downloadOrPrepareK3sBinary } from '../lab/drover/k3s-binary.ts'
import { clusterAct } from './cluster-act.ts'
import { demoCreateCluster } from './create-cluster.ts'
import { createDemoTimer } from './clock.ts'
import { demoFirewall } from './firewall.ts'
import { demoRecovery } from './recovery.ts'
import { demoRestore } from './restore.ts'
import { demoGrowCluster } from './grow.ts'
import { demoServerFailure } from './lose-server.ts'
import { print, printTitle } from './print.ts'
import { demoWebPage } from './show-page.ts'
import type { DemoAct, DemoRun } from './demo-context.ts'

const threeServers = clusterAct({ servers: 3, workers: 2 }, [
  demoCreateCluster,
  demoGrowCluster,
  demoServerFailure,
  demoWebPage,
])
const twoHosts = clusterAct({ servers: 1, workers: 1 }, [
  demoCreateCluster,
  demoFirewall,
  demoRestore,
  demoWebPage,
])

const STORIES: Readonly<Record<string, readonly DemoAct[]>> = {
  tour: [threeServers, demoRecovery],
  'three-servers': [threeServers],
  recovery: [demoRecovery],
  'two-hosts': [twoHosts],
}

const HELP = `npm run demo [-- --story NAME] [--keep]
Boots bare lab hosts, starts a coordinator, adds the hosts with join commands, and then runs one of these stories:
  tour           (default) three-servers, then recovery
  three-servers  deploy/examples/small.yaml creates a cluster of 1 server and 1 worker; grown.yaml grows it to
                 3 and 2; the etcd leader loses power, the API stays up, and the server comes back
  recovery       the machine with the coordinator and the only server is destroyed; the recovery key brings both
                 back on the agent's host, with every object
  two-hosts      small.yaml; a firewall, with what a stranger reaches before and after; a snapshot, an accident, a restore
It takes everything down at the end; with --keep the last cluster stays, and the last lines say how to use it.
`

/** Plays an act. If its lab is kept, returns the instructions for using it. */
const playAct = async (act: DemoAct, run: DemoRun, keep: boolean): Promise<string> => {
  const stage = await act(run)
  try {
    await stage.play()
  } finally {
    if (!keep) print(`Left behind: ${JSON.stringify(await stage.close())}`)
  }
  if (!keep) return ''
  const { lab, command } = stage.keep()
  return `The cluster stays up. To use drover as its admin:
  ${command}
To take everything down: npm run lab -- --lab ${lab} down\n`
}

const demo = async (acts: readonly DemoAct[], keep: boolean): Promise<void> => {
  const work = mkdtempSync(join(tmpdir(), 'drover-demo-'))
  try {
    const run = { k3s: await downloadOrPrepareK3sBinary(work), clock: createDemoTimer() }
    print(`Drover demo, with ${run.k3s.description}`)
    let instructions = ''
    for (const act of acts) instructions = await playAct(act, run, keep && act === acts.at(-1))
    printTitle('How long it took')
    print(run.clock.table())
    print(`${instructions}Drover demo: done, with ${run.k3s.description}`)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

const { values } = parseArgs({
  options: {
    story: { type: 'string', default: 'tour' },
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
