import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type ScheduledJobResponse,
  ScheduledJobResponseSchema,
  type SnapshotResponse,
  SnapshotResponseSchema,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SPEC = `cluster: home
k3s: { version: VERSION }
servers: { names: [one, two, three] }
network: { node: 10.0.0.0/24 }
snapshots: { schedule: "* * * * *", keep: 2 }
options: { disable: [traefik, servicelb, metrics-server, local-storage, coredns] }
`
const NAMES = ['one', 'two', 'three'] as const
const FOLDER = '/var/lib/drover/snapshots'
const LONG_TIMEOUT = { timeoutMs: 280_000 }
const TAKEN =
  /^took snapshot (manual-[a-z2-7]{16}) of home: .*, \d+ objects, consistent, on (one|two|three)\n$/

/** Checks the SHA-256 that etcd appends after a snapshot's pages. */
const hasValidChecksum = (snapshot: Buffer): boolean =>
  snapshot.length % 512 === 32 &&
  createHash('sha256').update(snapshot.subarray(0, -32)).digest().equals(snapshot.subarray(-32))

describe.skipIf(skipOrFail())('snapshots of a three-server etcd cluster', () => {
  let site: Site
  let kubeconfig = ''
  const host = (name: string): Host => site.lab.host(name)
  const snapshots = (): Promise<SnapshotResponse[]> =>
    listResources(site, 'snapshots', SnapshotResponseSchema)
  const scheduledJobs = (): Promise<ScheduledJobResponse[]> =>
    listResources(site, 'jobs', ScheduledJobResponseSchema)
  /** Takes a snapshot, and returns its name and the server that holds it. */
  const take = async (): Promise<{ readonly name: string; readonly on: string }> => {
    const [, name = '', on = ''] =
      TAKEN.exec(await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)) ?? []
    expect(on).not.toBe('')
    return { name, on }
  }
  const fileOf = ({ name, on }: { readonly name: string; readonly on: string }): Buffer =>
    readFileSync(join(host(on).root, FOLDER, name, 'etcd.db'))
  const leader = async (): Promise<string> => {
    const { members } = z
      .object({ members: z.array(z.object({ host: z.string(), leader: z.boolean() })) })
      .parse(JSON.parse(await site.must(['get', 'members', 'home', '-o', 'json'])))
    return members.find((member) => member.leader)?.host ?? ''
  }

  beforeAll(async () => {
    site = await openSite({
      name: 'etcd-snapshots',
      hosts: { one: 'server', two: 'server', three: 'server' },
    })
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home', '--admin-kubeconfig']), { mode: 0o600 })
  })
  afterAll(() => site.close())

  test("a manual snapshot is taken on an etcd follower, in etcd's format, and includes earlier writes", async () => {
    await site.kubectl(kubeconfig, 'create', 'configmap', 'dear', '-n', 'default', '--from-literal=a=b')
    const leads = await leader()
    const taken = await take()
    expect(taken.on).not.toBe(leads)
    const bytes = fileOf(taken)
    expect([hasValidChecksum(bytes), bytes.includes('/registry/configmaps/default/dear')]).toEqual([
      true,
      true,
    ])
    const listed = (await snapshots()).find(({ name }) => name === taken.name)
    expect(listed).toMatchObject({
      datastore: 'etcd',
      host: taken.on,
      bytes: bytes.length,
      sha256: createHash('sha256').update(bytes).digest('hex'),
      version: site.k3s.version,
      opens: true,
    })
    expect(listed?.etcd?.leader.before).toBe(listed?.etcd?.leader.after)
    expect(listed?.etcd?.members).toHaveLength(3)
    expect(listed?.objects).toBeGreaterThan(10)
    expect(
      await host(taken.on).must(
        `stat -c %a ${FOLDER} ${FOLDER}/${taken.name}/etcd.db; ls ${FOLDER}/${taken.name}`,
      ),
    ).toBe('700\n600\netcd.db\nmeta.json\n')
  })

  test("each server in turn takes the same scheduled snapshot, and only one server's is backed up", async () => {
    const done = await until(
      'a planned time that all three have done',
      async () => {
        const all = (await scheduledJobs()).filter(({ state }) => state === 'done')
        return (
          all
            .map(({ planned }) => all.filter((one) => one.planned === planned))
            .find((same) => same.length === 3) ?? null
        )
      },
      { limitMs: 280_000, everyMs: 1000 },
    )
    const ended = NAMES.map((name) => done.find((one) => one.host === name)?.endedAt ?? 0)
    expect(ended).toEqual(ended.toSorted((a, b) => a - b))
    const last = done[0]?.snapshot
    const copied = await until(
      'a copy',
      async () => {
        const of = (await snapshots()).filter(({ name }) => name === last)
        return of.some((one) => one.copied !== null) ? of : null
      },
      { limitMs: 120_000, everyMs: 500 },
    )
    expect(copied.filter((one) => one.copied !== null)).toHaveLength(1)
  })

  test("when every server's disk is full, a snapshot fails with a clear error and old snapshots survive", async () => {
    const before = (await snapshots()).filter(({ name }) => name.startsWith('manual-'))
    for (const name of NAMES) await host(name).must(`mount -t tmpfs -o size=20m tmpfs ${FOLDER}`)
    try {
      const result = await site.drover(['snapshot', 'create', 'home'], LONG_TIMEOUT)
      expect([result.code === 0, result.stdout + result.stderr]).toEqual([
        false,
        expect.stringContaining(`${FOLDER} has `),
      ])
      for (const name of NAMES)
        expect(readdirSync(join(host(name).root, 'var/lib/drover/journal')).length).toBeGreaterThan(0)
    } finally {
      for (const name of NAMES) await host(name).must(`umount ${FOLDER}`)
    }
    for (const one of before)
      expect(hasValidChecksum(fileOf({ name: one.name, on: one.host ?? '' }))).toBe(true)
  })

  test('`drover snapshot create` uses another server while one is powered off', async () => {
    await host('two').powerCut()
    await until('two to be missed', async () =>
      (await site.must(['status', 'home'])).includes(' unreachable ') ? true : null,
    )
    const taken = await take()
    expect(taken.on).not.toBe('two')
    expect(hasValidChecksum(fileOf(taken))).toBe(true)
    await host('two').boot()
  })
})
