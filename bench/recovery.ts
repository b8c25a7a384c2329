import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import {
  awaitCopiesOn,
  createHomeCluster,
  enrolHosts,
  guideCommand,
  importK3s,
  installDrover,
  openRecoveryLab,
  readObjects,
  type RecoveryLab,
  runOn,
  takeBackups,
  writeObjects,
} from '../test/lab/drover/recovery-story.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import { type Phase, type Profile, startProfile } from './profile.ts'
import type { BenchRow } from './row.ts'

const TITLE = 'bare machine to a working API'
const AGE = '/usr/bin/age'

/** What survives the site. `folder` is a tar of all backups, and `archive` is the cluster's newest. */
type Saved = {
  readonly key: string
  readonly folder: Uint8Array
  readonly archive: Uint8Array
  readonly objects: readonly object[]
}

type Attempt = { readonly site: RecoveryLab; readonly saved: Saved; readonly host: Host }
type Procedure = (attempt: Attempt, profile: Profile) => Promise<void>

const createAndLoseSite = async (site: RecoveryLab): Promise<Saved> => {
  const one = site.lab.host('one')
  const two = site.lab.host('two')
  const key = await createHomeCluster(site)
  await writeObjects(one, 25)
  const objects = await readObjects(one)
  const ids = await takeBackups(one)
  await awaitCopiesOn(two, ids)
  await one.powerCut()
  await two.must(`tar cf backups.tar -C /var/lib/drover backups
cp /var/lib/drover/backups/*/clusters/*/${ids.cluster}.tar.age newest.tar.age`)
  await two.powerCut()
  const read = (name: string): Uint8Array => readFileSync(join(two.root, 'root', name))
  return { key, objects, folder: read('backups.tar'), archive: read('newest.tar.age') }
}

/** Runs a procedure's last command, and ends the profile when the API first returns a restored object. */
const runUntilApiAnswers = async (host: Host, script: string, profile: Profile): Promise<void> => {
  const probe = 'test -f /etc/rancher/k3s/k3s.yaml && k3s kubectl get namespace shop --request-timeout=5s'
  const answers = async (): Promise<true | null> => (await host.sh(probe)).code === 0 || null
  await Promise.all([
    profile.run(host, script),
    until('the API', answers, { limitMs: 600_000, everyMs: 500 }).then(() =>
      profile.endPhase('restore the cluster, until the API answers'),
    ),
  ])
}

const restoreByHand: Procedure = async ({ site, saved, host }, profile) => {
  await host.writeFile('/usr/local/bin/k3s', readFileSync(site.k3s.path), 0o755)
  await host.writeFile('/usr/local/bin/age', readFileSync(AGE), 0o755)
  // A kubelet needs the additions that the lab makes to k3s's units, and RESTORE.txt uses no unit.
  if (site.k3s.isReal) await host.writeFile('/etc/rancher/k3s/config.yaml', 'disable-agent: true\n')
  profile.endPhase('install k3s and age')
  await host.writeFile('/root/BACKUP.tar.age', saved.archive)
  const instructions = (await runOn(host, guideCommand('age -d'))).split('\n')
  profile.endPhase('fetch, age and tar')
  await runUntilApiAnswers(host, instructions.filter((line) => line.startsWith('    ')).join('\n'), profile)
}

const restoreWithDrover: Procedure = async ({ site, saved, host }, profile) => {
  await installDrover(site, host)
  profile.endPhase('install the coordinator')
  await host.writeFile('/root/backups.tar', saved.folder)
  await profile.run(
    host,
    `tar xf backups.tar && ${guideCommand('drover-coordinator restore')} --from backups --yes`,
    { 'The coordinator is running': 'fetch, and drover-coordinator restore until it runs' },
  )
  profile.endPhase('its wait for hosts, and its report')
  await enrolHosts(host, [host])
  profile.endPhase('enrol the host')
  await importK3s(site, host)
  profile.endPhase('import k3s')
  await runUntilApiAnswers(host, `${guideCommand(`--onto ${host.name}`)} --confirm home --wait`, profile)
}

const measureProcedure = async (procedure: Procedure, attempt: Attempt): Promise<readonly Phase[]> => {
  const { host, saved } = attempt
  await host.writeFile('/root/recovery.key', saved.key, 0o600)
  const profile = startProfile(host.name)
  await procedure(attempt, profile)
  if (!isDeepStrictEqual(await readObjects(host), saved.objects))
    throw new Error(`the objects on ${host.name} differ from those in the backup`)
  await host.powerCut()
  return profile.phases
}

const totalOf = (phases: readonly Phase[]): number => phases.reduce((sum, { seconds }) => sum + seconds, 0)

const rowsOf = (name: string, phases: readonly Phase[], more: Partial<BenchRow>): readonly BenchRow[] => [
  { name: `${TITLE}, ${name}`, value: `${totalOf(phases).toFixed(1)} s`, ...more },
  ...phases.map((phase) => ({ name: `  ${phase.name}`, value: `${phase.seconds.toFixed(1)} s` })),
]

/** Loses a whole site, and restores one backup of its cluster on two bare machines: by hand, then with Drover. */
export const measureRecovery = async (): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  if (skipped !== null) return skipped
  if (!existsSync(AGE)) return [{ name: TITLE, value: 'no age here: apt-get install age' }]
  const site = await openRecoveryLab('bench', ['one', 'two'])
  try {
    const saved = await createAndLoseSite(site)
    const hand = await measureProcedure(restoreByHand, { site, saved, host: await site.addHost('hand') })
    const drover = await measureProcedure(restoreWithDrover, {
      site,
      saved,
      host: await site.addHost('three'),
    })
    const k3s = k3sLabelOf(site)
    const ratio = (totalOf(drover) / totalOf(hand)).toFixed(2)
    return [...rowsOf('Drover', drover, { ratio, k3s }), ...rowsOf('by hand', hand, { ratio: '1', k3s })]
  } finally {
    await site.close()
  }
}
