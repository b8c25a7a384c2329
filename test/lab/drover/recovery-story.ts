// The steps of a disaster and its recovery. The commands that recover come from the guide "Disaster recovery".
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { HostResponseSchema } from '@drover/protocol'
import * as z from 'zod'
import { runOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import { type Lab, openLab } from '../lab.ts'
import { until } from '../until.ts'
import { type K3sBinary, prepareK3sBinary } from './k3s-binary.ts'
import { ensureSharedReleaseBuild } from './release.ts'

const GUIDE = new URL('../../../docs/guides/disaster-recovery.md', import.meta.url)
const LONG = { timeoutMs: 600_000 }
const NAMESPACE = 'shop'

export type RecoveryLab = {
  readonly lab: Lab
  readonly k3s: K3sBinary
  /** The path of the release's archive. */
  readonly archive: string
  /** A folder on this machine that is removed with the lab. */
  readonly work: string
  readonly addHost: (name: string) => Promise<Host>
  readonly close: () => Promise<void>
}

/** Returns the first block of the guide that contains the snippet, without `sudo`, which lab hosts lack. */
export const guideCommand = (snippet: string): string => {
  const blocks = [...readFileSync(GUIDE, 'utf8').matchAll(/^```sh\n([^]*?)^```$/gm)]
  const found = blocks.map(([, text = '']) => text).find((text) => text.includes(snippet))
  if (found === undefined) throw new Error(`the guide has no command with ${snippet}`)
  return found.replaceAll(/^sudo /gm, '').trim()
}

/** Runs a script that may take minutes. Returns all that it printed, which is also in the error if it fails. */
export const runOn = async (host: Host, script: string): Promise<string> => {
  const { code, stdout } = await host.sh(`exec 2>&1\n${script}`, LONG)
  if (code !== 0) throw new Error(`on ${host.name}, ${script}: exit ${String(code)}\n${stdout}`)
  return stdout
}

/** Boots bare hosts, and builds the release. */
export const openRecoveryLab = async (
  name: string,
  hosts: readonly string[],
  given?: K3sBinary,
): Promise<RecoveryLab> => {
  const work = mkdtempSync(join(tmpdir(), 'drover-recovery-'))
  const k3s = given ?? (await prepareK3sBinary(work))
  const release = await ensureSharedReleaseBuild(join(work, 'out'))
  const archive = join(work, 'drover.tar')
  await runOrThrow(['tar', 'cf', archive, '-C', release, '.'])
  const specOf = (host: string) => ({ name: host, node: !k3s.isReal, k3sReal: k3s.isReal })
  const lab = await openLab({ name: `${name}-${String(process.pid)}`, hosts: hosts.map(specOf) })
  const close = async (): Promise<void> => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  }
  return { lab, k3s, archive, work, addHost: (host) => lab.addHost(specOf(host)), close }
}

export const installDrover = async ({ archive }: RecoveryLab, host: Host): Promise<void> => {
  await host.writeFile('/root/drover.tar', readFileSync(archive))
  await runOn(host, 'mkdir drover && tar xf drover.tar -C drover && drover/install-coordinator.sh')
}

export const importK3s = async ({ k3s }: RecoveryLab, coordinator: Host): Promise<void> => {
  await coordinator.writeFile('/root/k3s', readFileSync(k3s.path), 0o755)
  await runOn(coordinator, `drover artifacts import k3s --version ${k3s.version}`)
}

/** Enrols hosts, and waits for their inventories. */
export const enrolHosts = async (coordinator: Host, hosts: readonly Host[]): Promise<void> => {
  const join = await coordinator.must(`drover join-command --quiet --count ${String(hosts.length)}`)
  await Promise.all(hosts.map((host) => runOn(host, join)))
  await until('the inventories', async () => {
    const all = z
      .array(HostResponseSchema)
      .parse(JSON.parse(await coordinator.must('drover get hosts -o json')))
    const ready = all.filter(({ inventory }) => Object.keys(inventory).length === 3).map(({ name }) => name)
    return hosts.every(({ name }) => ready.includes(name)) || null
  })
}

/**
 * Creates the cluster `home`, with the coordinator on its only server `one` and with the agent `two`. `more`
 * is added to the spec. Returns the recovery key.
 */
export const createHomeCluster = async (site: RecoveryLab, more = ''): Promise<string> => {
  const one = site.lab.host('one')
  const two = site.lab.host('two')
  await installDrover(site, one)
  await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
  await Promise.all([importK3s(site, one), enrolHosts(one, [one, two])])
  await one.writeFile(
    '/root/home.yaml',
    `cluster: home
k3s: { version: ${site.k3s.version} }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [traefik, metrics-server, local-storage] }
${more}`,
  )
  await runOn(one, 'drover apply -f home.yaml --yes --wait')
  return one.readFile('/root/recovery.key')
}

const objectsOf = (index: number): readonly object[] => {
  const metadata = { name: `item-${String(index)}`, namespace: NAMESPACE }
  const value = crypto.randomUUID()
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { value } },
    { apiVersion: 'v1', kind: 'Secret', metadata, data: { value: btoa(value) } },
  ]
}

/** Writes this many ConfigMaps and as many Secrets, with random contents. */
export const writeObjects = async (server: Host, count: number): Promise<void> => {
  const items = Array.from({ length: count }, (_, index) => objectsOf(index)).flat()
  await server.writeFile('/root/objects.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await runOn(server, `k3s kubectl create namespace ${NAMESPACE} && k3s kubectl apply -f objects.json`)
}

const ObjectListSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string(), uid: z.string() }), data: z.unknown() })),
})

/** Returns the name, UID and data of each object that `writeObjects` wrote. */
export const readObjects = async (server: Host): Promise<readonly object[]> => {
  const objects: object[] = []
  for (const kind of ['configmaps', 'secrets']) {
    const json = await server.must(`k3s kubectl get ${kind} -n ${NAMESPACE} -o json`)
    const { items } = ObjectListSchema.parse(JSON.parse(json))
    objects.push(...items.filter(({ metadata }) => metadata.name.startsWith('item-')))
  }
  return objects
}

const MANIFESTS = "find /var/lib/drover-coordinator/snapshots -name '*.manifest'"

/**
 * Takes a snapshot, and waits until the coordinator has backed it up, and then itself. Returns the ids of
 * both backups.
 */
export const takeBackups = async (coordinator: Host): Promise<{ cluster: string; own: string }> => {
  const firstLine = async (script: string): Promise<string | null> =>
    (await coordinator.sh(script)).stdout.split('\n')[0] || null
  await runOn(coordinator, 'touch before-snapshot && drover snapshot create home --wait')
  const cluster = await until('the backup of the cluster', () =>
    firstLine(`${MANIFESTS} -newer before-snapshot -exec grep -l '"name":"manual-' {} +`),
  )
  const own = await until('a backup of the coordinator', () =>
    firstLine(
      "find /var/lib/drover-coordinator/coordinator-backups -name '*.manifest' -newer before-snapshot",
    ),
  )
  return { cluster: basename(cluster, '.manifest'), own: basename(own, '.manifest') }
}

/** Waits until a host holds these backups and the coordinator's release. */
export const awaitCopiesOn = (host: Host, ids: { cluster: string; own: string }): Promise<true> =>
  until(
    `the copies on ${host.name}`,
    async () => {
      const { stdout } = await host.sh(
        'test -x /usr/local/bin/drover-coordinator && ls -R /var/lib/drover/backups',
      )
      const own = (await host.sh('ls /var/lib/drover/backups/*/coordinator')).stdout.split('\n')
      const hasOwn = own.some((name) => name.endsWith('.manifest') && name >= ids.own)
      return (hasOwn && stdout.includes(`${ids.cluster}.manifest`)) || null
    },
    { limitMs: 180_000, saw: async () => (await host.sh('ls -R /var/lib/drover/backups')).stdout },
  )

/** Runs the guide's `drover-coordinator restore`, with the recovery key as the only thing that was saved. */
export const recoverCoordinator = async (
  host: Host,
  key: string,
  command = guideCommand('drover-coordinator restore'),
): Promise<string> => {
  await host.writeFile('/root/recovery.key', key, 0o600)
  return runOn(host, `${command} --yes`)
}

/** Runs the guide's `drover restore` onto a host. */
export const restoreClusterOnto = (coordinator: Host, host: Host): Promise<string> =>
  runOn(coordinator, `${guideCommand(`--onto ${host.name}`)} --confirm home --wait`)
