import { rmSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import {
  createHomeCluster,
  guideCommand,
  openRecoveryLab,
  readObjects,
  runOn,
  writeObjects,
} from '../lab/drover/recovery-story.ts'
import type { Host } from '../lab/host.ts'
import { until } from '../lab/until.ts'
import type { DemoAct, DemoRun } from './demo-context.ts'
import { print, printTitle } from './print.ts'

const OBJECTS_PER_KIND = 25

const BackupStatusSchema = z.object({
  backups: z.array(z.object({ at: z.number(), locations: z.array(z.object({ name: z.string() })) })),
})

const runAndPrint = async (host: Host, command: string): Promise<void> => {
  print(`${host.name}# ${command}`)
  print(await runOn(host, command))
}

/** Waits until `holder` has the coordinator's release, and backups of it and the cluster from after `since`. */
const awaitCopies = async (coordinator: Host, holder: Host, since: number): Promise<void> => {
  const hasCopies = async (): Promise<true | null> => {
    const json = await coordinator.must('drover get backup-status -o json')
    const isCopied = z
      .array(BackupStatusSchema)
      .parse(JSON.parse(json))
      .every(({ backups }) =>
        backups.some(
          ({ at, locations }) => at >= since && locations.some(({ name }) => name === holder.name),
        ),
      )
    return (isCopied && (await holder.sh('command -v drover-coordinator')).code === 0) || null
  }
  await until(`the copies on ${holder.name}`, hasCopies, {
    limitMs: 180_000,
    saw: () => coordinator.must('drover get backups'),
  })
}

/** Writes objects and backs them up. Returns them as the cluster has stored them. */
const writeAndBackUp = async ({ clock }: DemoRun, one: Host, two: Host): Promise<readonly object[]> => {
  const count = String(OBJECTS_PER_KIND)
  printTitle(`Data that must survive: ${count} ConfigMaps and ${count} Secrets with random contents`)
  await writeObjects(one, OBJECTS_PER_KIND)
  const objects = await readObjects(one)
  print('Snapshots are taken on a schedule. The demo takes one now instead of waiting.')
  await clock.time('snapshot, and its copy on two', async () => {
    const since = Date.now()
    await runAndPrint(one, 'drover snapshot create home --wait')
    await awaitCopies(one, two, since)
  })
  printTitle("By default, two holds encrypted copies that it can't read")
  await runAndPrint(one, 'drover get backups')
  return objects
}

const recoverOn = async ({ clock }: DemoRun, two: Host, key: string): Promise<void> => {
  printTitle('one is destroyed, with the coordinator and the only server. The recovery key is copied to two')
  await two.writeFile('/root/recovery.key', key, 0o600)
  await clock.time('coordinator recovered on two', () =>
    runAndPrint(two, `${guideCommand('drover-coordinator restore')} --yes`),
  )
  printTitle('two becomes the server')
  await clock.time('cluster restored onto two', () =>
    runAndPrint(two, `${guideCommand('--onto two')} --confirm home --wait`),
  )
  await runAndPrint(two, `${guideCommand('recovery confirm')} --yes`)
  await runAndPrint(two, 'kubectl get nodes')
}

const compareObjects = (before: readonly object[], after: readonly object[]): void => {
  printTitle('The objects before and after')
  const same = before.filter((object) => after.some((other) => isDeepStrictEqual(object, other)))
  print(`${String(same.length)} of ${String(before.length)} have the same name, UID and data.`)
  if (same.length !== 2 * OBJECTS_PER_KIND) throw new Error('objects were lost or changed')
}

/**
 * Destroys the machine that has the coordinator and the only server, and recovers both on the agent's host
 * with the commands of the guide "Disaster recovery".
 */
export const demoRecovery: DemoAct = async (run) => {
  printTitle(
    'Disaster recovery, on two new hosts: one runs the coordinator and the only server, two is an agent',
  )
  const site = await run.clock.time('two new hosts up', () =>
    openRecoveryLab('demo', ['one', 'two'], run.k3s),
  )
  const { lab } = site
  return {
    close: async () => {
      rmSync(site.work, { recursive: true, force: true })
      return lab.close()
    },
    keep: () => {
      rmSync(site.work, { recursive: true, force: true })
      lab.keep()
      return { lab: lab.name, command: `npm run lab -- --lab ${lab.name} exec two drover status` }
    },
    play: async () => {
      const one = lab.host('one')
      const two = lab.host('two')
      print("Setting up as in the README's quick start. `drover init` creates the recovery key.")
      const key = await run.clock.time('from installing Drover to a cluster', () => createHomeCluster(site))
      await runAndPrint(one, 'kubectl get nodes')
      const objects = await writeAndBackUp(run, one, two)
      await one.powerCut()
      await recoverOn(run, two, key)
      compareObjects(objects, await readObjects(two))
    },
  }
}
