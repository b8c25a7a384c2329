import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ClusterResponseSchema, type SnapshotResponse, SnapshotResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { waitUntilHealthy } from './drover/health.ts'
import { openSite, type Site } from './drover/site.ts'
import { faultNamed } from './faults/catalogue.ts'
import { ON_AGENT } from './faults/fault.ts'
import { followRemedy, injectAndDiagnose } from './faults/try-fault.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/small.yaml', import.meta.url))
const IS_REAL = (process.env['K3S_BIN'] ?? '') !== ''
const LONG_TIMEOUT = { timeoutMs: 280_000 }

describe.skipIf(skipOrFail())('snapshot and restore of a SQLite cluster', () => {
  let site: Site
  let one: Host
  let two: Host
  let kubeconfig = ''
  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const configMaps = async (): Promise<string[]> =>
    (await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name'))
      .split('\n')
      .filter((name) => name !== '' && !name.endsWith('kube-root-ca.crt'))
  const snapshots = async (): Promise<SnapshotResponse[]> =>
    z
      .array(SnapshotResponseSchema)
      .parse(JSON.parse(await site.must(['get', 'snapshots', 'home', '-o', 'json'])))
  const invocation = (host: Host, unit: string): Promise<string> =>
    host.must(`systemctl show -p InvocationID --value ${unit}`)
  const incarnation = async (): Promise<number> =>
    ClusterResponseSchema.parse(JSON.parse(await site.must(['describe', 'cluster', 'home', '-o', 'json'])))
      .incarnation

  beforeAll(async () => {
    site = await openSite({ name: 'snapshots', hosts: { one: 'server', two: 'worker' } })
    one = site.lab.host('one')
    two = site.lab.host('two')
  })
  afterAll(() => site.close())

  test('`drover apply` creates a cluster with one server and one worker', async () => {
    const file = site.spec('small', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION'))
    await site.must(['apply', '-f', file, '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home', '--admin-kubeconfig']), { mode: 0o600 })
    expect(await kubectl('get', 'nodes')).toContain('two')
    if (!IS_REAL) await waitUntilHealthy(site)
  })

  // On a real k3s this cluster's add-ons may lack their images, so it needn't be healthy. The bench covers k3s.
  test.skipIf(IS_REAL).each(['ip-forwarding-off', 'k3s-stopped'])(
    'after the fault %s on the worker, `drover status` names the cause and its command repairs it',
    async (name) => {
      const fault = { ...faultNamed(name), ...ON_AGENT, host: 'two' }
      const diagnosis = await injectAndDiagnose(site, fault, true)
      expect(diagnosis).toMatchObject({
        isCalledHealthy: false,
        isCauseRight: true,
        line: expect.stringMatching(fault.cause) as string,
      })
      expect(await followRemedy(site, fault, diagnosis)).toBe('drover apply home')
    },
  )

  test('a snapshot taken during writes is consistent, and `drover get snapshots` lists its metadata', async () => {
    await kubectl('create', 'configmap', 'dear', '--from-literal=a=b', '-n', 'default')
    const writing = (async (): Promise<void> => {
      for (let index = 0; index < 10; index += 1)
        await kubectl('create', 'configmap', `busy-${String(index)}`, '--from-literal=a=b', '-n', 'default')
    })()
    const output = await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)
    await writing
    expect(output).toMatch(
      /^took snapshot manual-[a-z2-7]{16} of home: .*, \d+ objects, consistent, on one\n$/,
    )
    const [taken] = await snapshots()
    expect(taken).toMatchObject({
      cluster: 'home',
      host: 'one',
      incarnation: 1,
      grade: 'consistent',
      version: site.k3s.version,
      opens: true,
    })
    expect(await one.must(`sha256sum < /var/lib/drover/snapshots/${taken?.name ?? ''}/state.db`)).toContain(
      taken?.sha256,
    )
    expect(await one.must('stat -c %a /var/lib/drover/snapshots /var/lib/drover/snapshots/*/state.db')).toBe(
      '700\n600\n',
    )
  })

  /** The stand-in has no containers, only a process in the place of their shim. */
  const containersOn = async (host: typeof one): Promise<readonly string[]> => {
    const { stdout } = await host.sh(site.k3s.isReal ? 'k3s crictl ps --quiet' : 'pgrep containerd-shim')
    return stdout.split('\n').filter((id) => id !== '')
  }

  test('a restore brings back deleted objects and drops newer ones, and restarts the k3s agent and the containers', async () => {
    const [taken] = await snapshots()
    await kubectl('delete', 'configmap', 'dear', '-n', 'default')
    await kubectl('create', 'configmap', 'later', '--from-literal=a=b', '-n', 'default')
    const agent = await invocation(two, 'k3s-agent')
    const before = await Promise.all([one, two].map(containersOn))
    const refused = await site.drover(['restore', 'home', '--latest'])
    expect([refused.code, refused.stdout]).toEqual([
      3,
      expect.stringContaining(`restore cluster home from snapshot ${taken?.name ?? ''}`),
    ])
    const startedAt = performance.now()
    const output = await site.must(
      ['restore', 'home', '--latest', '--confirm', 'home', '--wait'],
      LONG_TIMEOUT,
    )
    expect(output).toMatch(/run run-[a-z2-7]{16} done\nDone: \d+ steps? in .*\nNext: drover .*\n$/)
    process.stdout.write(
      `snapshots: restored in ${String(Math.round((performance.now() - startedAt) / 100) / 10)} s\n`,
    )
    expect(await configMaps()).toContain('configmap/dear')
    expect(await configMaps()).not.toContain('configmap/later')
    expect(await invocation(two, 'k3s-agent')).not.toBe(agent)
    const after = await Promise.all([one, two].map(containersOn))
    expect(before.flat()).not.toEqual([])
    expect(after.flatMap((ids, at) => ids.filter((id) => before[at]?.includes(id)))).toEqual([])
    expect(await incarnation()).toBe(2)
    for (const host of [one, two])
      expect(JSON.parse(await host.readFile('/var/lib/drover/claim.json'))).toMatchObject({ incarnation: 2 })
    const nodes = await until('both nodes Ready', async () => {
      const listing = await kubectl('get', 'nodes')
      return (listing.match(/ Ready /g)?.length ?? 0) === 2 ? listing : null
    })
    expect(nodes).toContain('two')
    expect(
      await one.must('ls -d /var/lib/rancher/k3s/server/db.before-2; systemctl is-enabled k3s'),
    ).toContain('enabled')
  })

  test('the restored cluster gets a new snapshot, and reapplying the spec does nothing', async () => {
    const [after, before] = await snapshots()
    expect([after?.name, after?.incarnation]).toEqual(['restored-2', 2])
    process.stdout.write(
      `snapshots: ${String(before?.objects)} objects in the snapshot, ${String(after?.objects)} after the restore\n`,
    )
    expect((await site.drover(['apply', '-f', join(site.adminDir, 'small.yaml')])).stdout).toContain(
      'Nothing to do',
    )
    await kubectl('create', 'configmap', 'works', '--from-literal=a=b', '-n', 'default')
    expect(await configMaps()).toContain('configmap/works')
  })

  test('`drover restore` refuses a corrupted snapshot and leaves the cluster running', async () => {
    const after = await until('the backup', async () => {
      const [newest] = await snapshots()
      return typeof newest?.copied === 'number' ? newest : null
    })
    const path = `/var/lib/drover/snapshots/${after.name}/state.db`
    await one.must(`printf '\\377' | dd of=${path} bs=1 seek=4100 conv=notrunc 2>/dev/null`)
    const server = await invocation(one, 'k3s')
    const output = await site.drover(
      ['restore', 'home', '--snapshot', after.name, '--confirm', 'home', '--wait'],
      LONG_TIMEOUT,
    )
    expect(output.code).not.toBe(0)
    expect(output.stdout + output.stderr).toContain("isn't the file that was taken")
    expect(await invocation(one, 'k3s')).toBe(server)
    expect(await configMaps()).toContain('configmap/works')
    await site.must(['apply', '-f', join(site.adminDir, 'small.yaml'), '--yes', '--wait'], LONG_TIMEOUT)
    expect(await invocation(one, 'k3s')).toBe(server)
    await until('only the backup to be listed', async () =>
      (await snapshots())[0]?.host === null ? true : null,
    )
  })

  test('`drover snapshot delete` deletes a snapshot after confirmation, but never the last good one', async () => {
    const [, before] = await snapshots()
    await site.must(['snapshot', 'delete', 'home', 'restored-2', '--confirm', 'restored-2'], LONG_TIMEOUT)
    const [extra = ''] =
      /manual-\w+/.exec(await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)) ?? []
    await site.must(['snapshot', 'delete', 'home', extra, '--confirm', extra, '--wait'], LONG_TIMEOUT)
    const left = await until('the list without it', async () => {
      const all = await snapshots()
      return all.length === 1 ? all : null
    })
    expect(left.map(({ name }) => name)).toEqual([before?.name])
    const last = await site.drover(
      ['snapshot', 'delete', 'home', before?.name ?? '', '--confirm', before?.name ?? '', '--wait'],
      LONG_TIMEOUT,
    )
    expect(last.stdout + last.stderr).toContain('last good snapshot')
    expect(await snapshots()).toHaveLength(1)
  })
})
