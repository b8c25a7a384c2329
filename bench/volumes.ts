import { readFileSync } from 'node:fs'
import {
  enrolHosts,
  importK3s,
  installDrover,
  type RecoveryLab,
  runOn,
} from '../test/lab/drover/recovery-story.ts'
import {
  applyHome,
  applyObjects,
  awaitOutput,
  filesWorkload,
  importRestic,
  inPod,
  listVolumes,
  namespaceObject,
} from '../test/lab/drover/volume-lab.ts'
import type { Host } from '../test/lab/host.ts'
import { measureWithRestic } from './on-site.ts'
import type { BenchRow } from './row.ts'

const TITLE = 'volume backups'
const FILE_BYTES = 100_000
const STORAGE = '/var/lib/rancher/k3s/storage'
/** The second has ten times the size of the first. */
const CLAIMS = { small: 2_000, large: 20_000 }

const timed = async (host: Host, script: string): Promise<number> => {
  await host.must('sync')
  const start = performance.now()
  await runOn(host, script)
  return (performance.now() - start) / 1000
}

/** Returns the peak of a service's resident memory in MB since the last call. */
const takePeak = async (host: Host, unit: string): Promise<number> => {
  const proc = `/proc/$(systemctl show --value -p MainPID ${unit})`
  const output = await host.must(`grep VmHWM ${proc}/status; echo 5 >${proc}/clear_refs`)
  return (Number(/\d+/.exec(output)?.[0]) * 1024) / 1e6
}
const residentOf = (host: Host, unit: string): Promise<number> =>
  takePeak(host, unit).then(() => takePeak(host, unit))

const compare = (name: string, drover: number, plain: number): BenchRow => ({
  name: `${name}; plain restic ${plain.toFixed(1)} s`,
  value: `${drover.toFixed(1)} s`,
  ratio: (drover / plain).toFixed(2),
  limit: `${(1.2 * plain).toFixed(1)} s`,
})

const setUp = async (site: RecoveryLab, restic: string): Promise<void> => {
  const one = site.lab.host('one')
  const two = site.lab.host('two')
  await installDrover(site, one)
  await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
  await Promise.all([importK3s(site, one), importRestic(one, restic), enrolHosts(one, [one, two])])
  await applyHome(site, 'agents: { names: [two] }', ['traefik', 'servicelb', 'coredns'])
  const names = Object.keys(CLAIMS)
  await applyObjects(one, [
    namespaceObject('shop'),
    ...names.flatMap((name) => filesWorkload('shop', name, 'two')),
  ])
  for (const name of names) await inPod(one, `shop/deploy/${name}`, 'true')
  // Both sides create their repository before the clock starts.
  await runOn(one, 'drover volume backup home')
  await two.writeFile('/usr/local/bin/restic', readFileSync(restic), 0o755)
  const key = await two.must(
    'ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub',
  )
  await one.writeFile('/root/.ssh/authorized_keys', key, 0o600)
  await runOn(two, `ssh-keyscan ${one.address} >/root/.ssh/known_hosts; ${plainRestic(one)} init`)
}

const plainRestic = ({ address }: Host): string =>
  `RESTIC_PASSWORD=bench restic -q -r sftp:root@${address}:/root/plain`

const measureClaim = async (
  { lab }: RecoveryLab,
  [name, files]: readonly [string, number],
): Promise<readonly BenchRow[]> => {
  const one = lab.host('one')
  const two = lab.host('two')
  const claim = `shop/${name}`
  const folder = `${STORAGE}/*_shop_${name}`
  const size = `${String((files * FILE_BYTES) / 1e6)} MB in ${String(files)} files`
  const awaitCopy = () => awaitOutput(one, 'drover get volumes', /on the coordinator and two\./)
  await runOn(
    two,
    `cd ${folder}; head -c ${String(files * FILE_BYTES)} /dev/urandom | split -a 5 -d -b ${String(FILE_BYTES)}`,
  )
  await awaitCopy()
  const plainBackup = await timed(two, `${plainRestic(one)} backup ${folder}; sync`)
  const plainRestore = await timed(
    two,
    `${plainRestic(one)} restore latest --verify --target /root/restored; sync`,
  )
  await two.must('rm -r /root/restored')
  const resting = await residentOf(one, 'drover-coordinator')
  const backup = await timed(one, `drover volume backup home ${claim}`)
  await awaitCopy()
  const restore = await timed(one, `drover volume restore home ${claim} --as ${name}-copy --yes --wait`)
  const extra = (await takePeak(one, 'drover-coordinator')) - resting
  await runOn(one, `k3s kubectl delete -n shop pvc ${name}-copy`)
  await runOn(two, `for file in ${folder}/*00; do head -c ${String(FILE_BYTES)} /dev/urandom >$file; done`)
  await runOn(one, `drover volume backup home ${claim}`)
  const [second = 0, first = 0] =
    (await listVolumes(one))[claim]?.backups.map(({ addedBytes }) => addedBytes) ?? []
  return [
    compare(`first backup of ${size}`, backup, plainBackup),
    compare(`restore of ${size}`, restore, plainRestore),
    {
      name: 'sent after 1% of the files changed',
      value: `${((100 * second) / first).toFixed(1)}%`,
      limit: '3%',
    },
    {
      name: `extra memory of the coordinator, on ${resting.toFixed(0)} MB`,
      value: `${extra.toFixed(0)} MB`,
      limit: '100 MB',
    },
  ]
}

/** Compares volume backups with plain restic, which sends the same files to the same host over SFTP. */
export const measureVolumeBackups = (): Promise<readonly BenchRow[]> =>
  measureWithRestic(TITLE, { name: 'bench-volumes', hosts: ['one', 'two'] }, async (site, restic) => {
    await setUp(site, restic)
    const rows: BenchRow[] = []
    const two = site.lab.host('two')
    const before = await residentOf(two, 'drover-agent')
    for (const claim of Object.entries(CLAIMS)) rows.push(...(await measureClaim(site, claim)))
    const peak = await takePeak(two, 'drover-agent')
    rows.push({
      name: `peak of the resident Drover agent; before ${before.toFixed(0)} MB`,
      value: `${peak.toFixed(0)} MB`,
    })
    return rows
  })
