import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ClusterResponseSchema } from '@drover/protocol'
import { serverTokenFingerprint } from '@drover/protocol/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { saveSnapshot } from '../contracts/k3s/save-snapshot.ts'
import { readFakeK3sEvents } from './drover/ledger.ts'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/ha-three.yaml', import.meta.url))
const SERVERS = ['one', 'three', 'two'] as const
const LONG_TIMEOUT = { timeoutMs: 290_000 }
const FOLDER = '/var/lib/drover/snapshots/dear'

describe.skipIf(skipOrFail())('restoring a three-server cluster from a snapshot', () => {
  let site: Site
  let kubeconfig = ''
  let firstServer = ''
  const host = (name: string): Host => site.lab.host(name)
  const others = (): readonly string[] => SERVERS.filter((name) => name !== firstServer)
  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const status = (): Promise<string> => site.must(['status', 'ha-three'])
  const cluster = async () =>
    ClusterResponseSchema.parse(
      JSON.parse(await site.must(['describe', 'cluster', 'ha-three', '-o', 'json'])),
    )

  /** Takes an etcd snapshot on the first server and stores it in Drover's layout. */
  const takeSnapshot = async (): Promise<void> => {
    const at = host(firstServer)
    mkdirSync(join(at.root, FOLDER), { recursive: true, mode: 0o700 })
    const bytes = await saveSnapshot(at, `${FOLDER}/etcd.db`)
    const token = serverTokenFingerprint(
      (await at.readFile('/etc/rancher/k3s/drover-server-token')).trim().replace(/^.*:/, ''),
    )
    const meta = {
      name: 'dear',
      cluster: 'ha-three',
      incarnation: 1,
      datastore: 'etcd',
      at: Date.now(),
      bytes: bytes.length,
      sha256: createHash('sha256').update(bytes).digest('hex'),
      grade: 'consistent',
      objects: 10,
      version: site.k3s.version,
      token,
    }
    writeFileSync(join(at.root, FOLDER, 'meta.json'), `${JSON.stringify(meta)}\n`, { mode: 0o600 })
  }

  beforeAll(async () => {
    site = await openSite({ name: 'ha-restore', hosts: { one: 'server', two: 'server', three: 'server' } })
    const file = site.spec(
      'ha',
      readFileSync(example, 'utf8')
        .replace('v1.36.2+k3s1', 'VERSION')
        .replace(/^agents:\n.*\n/m, ''),
    )
    await site.must(['apply', '-f', file, '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'ha-three.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'ha-three', '--admin-kubeconfig']), {
      mode: 0o600,
    })
    const claim = JSON.parse(await host('one').readFile('/var/lib/drover/claim.json')) as { seed: string }
    const hosts = JSON.parse(await site.must(['get', 'hosts', '-o', 'json'])) as {
      id: string
      name: string
    }[]
    firstServer = hosts.find(({ id }) => id === claim.seed)?.name ?? ''
  })
  afterAll(() => site.close())

  test('a restore brings back deleted objects on two servers without waiting for the offline third', async () => {
    await kubectl('create', 'configmap', 'dear', '--from-literal=a=b', '-n', 'default')
    await takeSnapshot()
    await kubectl('delete', 'configmap', 'dear', '-n', 'default')
    await kubectl('create', 'configmap', 'later', '--from-literal=a=b', '-n', 'default')
    const [onlinePeer = '', late = ''] = others()
    await host(late).powerCut()
    await until(
      'the third to be missed',
      async () => ((await status()).includes(' unreachable ') ? true : null),
      {
        limitMs: 90_000,
      },
    )
    await until('the snapshot to be told', async () =>
      (await site.must(['get', 'snapshots', 'ha-three'])).includes('dear') ? true : null,
    )
    const startedAt = performance.now()
    const output = await site.must(['restore', 'ha-three', '--latest', '--confirm', 'ha-three'], LONG_TIMEOUT)
    expect(output).toMatch(
      new RegExp(
        `^ *\\d+ +${onlinePeer} +stop k3s and its pods, and move its data to a rollback copy, so that the host can join the restored cluster ha-three$`,
        'm',
      ),
    )
    expect(output).toContain(
      `can't reach ${late}: too few of the 3 etcd members to keep the old cluster running`,
    )
    await until(
      'two voters in the new incarnation',
      async () =>
        (await etcdVotersOn(host(onlinePeer)).catch(() => [])).length === 2 &&
        (await cluster()).incarnation === 2
          ? true
          : null,
      { limitMs: 200_000, saw: status },
    )
    await until(
      'the config map is back',
      async () =>
        (await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name').catch(() => '')).includes(
          'configmap/dear',
        ) || null,
      { limitMs: 60_000 },
    )
    process.stdout.write(
      `ha-restore: back with two servers after ${String(Math.round((performance.now() - startedAt) / 100) / 10)} s\n`,
    )
    expect(await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name')).not.toContain('configmap/later')
  })

  test('a server that was offline during a restore has its old data moved aside, then rejoins', async () => {
    const late = host(others()[1] ?? '')
    await late.boot()
    await until(
      'the third to vote, and the run to be done',
      async () =>
        (await etcdVotersOn(late).catch(() => [])).length === 3 && /Run \S+ +done/.test(await status())
          ? true
          : null,
      { limitMs: 200_000, saw: status },
    )
    for (const name of SERVERS) {
      expect(await etcdVotersOn(host(name))).toEqual([...SERVERS])
      expect(JSON.parse(await host(name).readFile('/var/lib/drover/claim.json'))).toMatchObject({
        incarnation: 2,
      })
      expect(
        await host(name).must(
          'ls -d /var/lib/rancher/k3s/server/db.before-2/etcd/member; systemctl is-enabled k3s',
        ),
      ).toContain('enabled')
    }
    expect(await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name')).toContain('configmap/dear')
    expect((await kubectl('get', 'nodes')).match(/ Ready /g)).toHaveLength(3)
  })

  test('a restore resets etcd once and never reinitialises it, and reapplying the spec does nothing', async () => {
    expect((await site.drover(['apply', '-f', join(site.adminDir, 'ha.yaml')])).stdout).toContain(
      'Nothing to do',
    )
    if (site.k3s.isReal) return
    const events = SERVERS.flatMap((name) => readFakeK3sEvents(host(name))).map(({ event }) => event)
    expect(events.filter((event) => event === 'initialised' || event === 'reset')).toEqual([
      'initialised',
      'reset',
    ])
  })
})
