import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import type { Snapshot, SnapshotResponse } from '@drover/protocol'
import { createBackupEncryptor } from '@drover/protocol/node'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  orderBackupDownload,
  encryptBackupFile,
  snapshotMetadataFor,
} from '@drover/test/kit/coordinator/backup-order.ts'
import { advanceSecondsUntil, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { planFindingsOf } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { deriveBackupKey } from '../../hosts/orders/secrets/backup-keys.ts'
import { finalizeBackupUpload } from '../../backups/snapshots/receive-upload.ts'
import { readJoinTokens } from '../../store/auth/join-tokens.ts'
import { BACKUP_TASKS } from '../../backups/tasks/snapshot-tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'

const fixture = useSite()

const api = (line: string, token = fixture.admin, body?: unknown): Promise<TestResponse> =>
  callApi(fixture.coordinator, line.replace(' ', ' /api/v1/') as `GET ${string}`, { token, body })
const tenant = (owner: string): Promise<string> =>
  fixture.coordinator.token('admin', { cluster: 'home', owner })
const listed = async (token = fixture.admin): Promise<SnapshotResponse[]> =>
  JSON.parse((await api('GET snapshots', token)).text) as SnapshotResponse[]

const create = async (): Promise<string> => {
  const run = await fixture.startRun()
  await fixture.until('done')
  return run
}

const recreate = async (): Promise<string> => {
  const { coordinator, site } = fixture
  await fixture.approve(await api('POST clusters/home/deletion', fixture.admin, { confirm: 'home' }))
  await advanceSecondsUntil(coordinator, site, {
    until: () => !coordinator.context.state.clusters.has('home'),
  })
  await advanceOneSecond(coordinator, site)
  return create()
}

/** Stores a backup. Its content is text, so that a download is easy to compare. */
const backUp = async (name: string, at?: number): Promise<Snapshot & { readonly content: string }> => {
  const { context, clock } = fixture.coordinator
  clock.advance(1000)
  const plain = Buffer.from(randomBytes(16).toString('hex'))
  const snapshot: Snapshot = {
    ...snapshotMetadataFor(plain, { name, at: at ?? clock.now() }),
    datastore: 'sqlite',
    version: '',
  }
  const sealed = encryptBackupFile(
    createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot)),
    plain,
  )
  await context.backups.append(snapshot, 0, Readable.from([sealed]))
  await finalizeBackupUpload(context, snapshot, fixture.site.hosts[0].id)
  return { ...snapshot, content: plain.toString() }
}

const firstEvents = async (token: string): Promise<string> => {
  const headers = { host: '10.0.0.1:8443', authorization: `Bearer ${token}` }
  const answer = await fixture.coordinator.app.inject({
    url: '/api/v1/events?after=0',
    headers,
    payloadAsStream: true,
  })
  let text = ''
  for await (const chunk of answer.stream()) {
    text += String(chunk)
    if (text.includes('run.done')) break
  }
  answer.raw.res.destroy()
  return text
}

describe('a new cluster with the name of a deleted one', () => {
  it("a cluster that reuses a deleted cluster's name doesn't get its runs, plans, requests or events", async () => {
    const old = await create()
    const plan = String((await api(`GET runs/${old}`)).json['forecast'])
    const request = String((await api('POST clusters/home/snapshots', fixture.admin, {})).json['id'])
    const own = await recreate()
    const token = await tenant('next')
    for (const path of [`runs/${old}`, `forecasts/${plan}`, `requests/${request}`])
      expect([path, (await api(`GET ${path}`, token)).status, (await api(`GET ${path}`)).status]).toEqual([
        path,
        404,
        200,
      ])
    expect(JSON.parse((await api('GET runs', token)).text)).toMatchObject([{ id: own }])
    expect(JSON.parse((await api('GET runs?cluster=home')).text)).toMatchObject([{ id: own }])
    const ownPlan = String((await api(`GET runs/${own}`, token)).json['forecast'])
    for (const text of [
      (await api('GET forecasts', token)).text,
      (await api('GET log', token)).text,
      await firstEvents(token),
    ]) {
      expect(text).toContain(ownPlan)
      expect(text).not.toContain(plan)
    }
    expect((await api('GET log')).text).toContain(plan)
  })

  it("reusing a deleted cluster's name keeps only the join tokens created after the deletion", async () => {
    const join = (of: string): Promise<TestResponse> =>
      api('POST tokens', fixture.admin, { cluster: 'home', labels: { of } })
    const valid = async (): Promise<unknown[]> =>
      (await readJoinTokens(fixture.coordinator.context.db)).flatMap(({ cluster, labels, revokedAt }) =>
        cluster !== null && revokedAt === null ? [labels['of']] : [],
      )
    await join('before')
    await create()
    expect(await valid()).toEqual(['before'])
    await join('during')
    await tenant('first')
    const { coordinator, site } = fixture
    await fixture.approve(await api('POST clusters/home/deletion', fixture.admin, { confirm: 'home' }))
    await advanceSecondsUntil(coordinator, site, {
      until: () => !coordinator.context.state.clusters.has('home'),
    })
    const late = await tenant('made-during-the-deletion')
    await join('between')
    await advanceOneSecond(coordinator, site)
    await create()
    expect(await valid()).toEqual(['between'])
    expect((await api('GET clusters', late)).status).toBe(401)
    expect(JSON.parse((await api('GET access', await tenant('next'))).text)).toMatchObject([{ name: 'next' }])
  })

  it("a cluster that reuses a deleted cluster's name doesn't list, restore or prune its backups", async () => {
    await create()
    const old = await backUp('snapshot-old', fixture.coordinator.clock.now() + 60_000)
    await recreate()
    fixture.coordinator.clock.advance(60_000)
    const token = await tenant('next')
    expect(await listed(token)).toEqual([])
    expect((await api('GET clusters/home/snapshots/snapshot-old/copy', token)).status).toBe(404)
    expect((await api('DELETE clusters/home/snapshots/snapshot-old/copy', token)).status).toBe(404)
    const restore = async (snapshot: string | null, by: string): Promise<unknown> =>
      (await api('POST clusters/home/restoration', by, { snapshot })).json['code']
    expect([await restore('snapshot-old', token), await restore(null, fixture.admin)]).toEqual([
      'snapshot.unknown',
      'snapshot.unknown',
    ])
    for (let count = 0; count < 9; count += 1) await backUp(`snapshot-${String(count)}`)
    for (const task of BACKUP_TASKS) await runTask(fixture.coordinator.context, task)
    await fixture.coordinator.stop()
    fixture.coordinator = await startTestCoordinator({
      root: fixture.coordinator.root,
      clock: fixture.coordinator.clock,
    })
    expect(await listed(token)).toHaveLength(8)
    expect((await listed()).filter(({ earlierCluster }) => earlierCluster)).toMatchObject([
      { name: 'snapshot-old' },
    ])
    expect((await api('GET clusters/home/snapshots/snapshot-old/copy')).text).toBe(old.content)
  })
})

describe('an admin of all clusters', () => {
  it("an admin can download and delete a deleted cluster's backup when a newer backup has the same name", async () => {
    await create()
    const old = await backUp('before-etcd-1')
    await recreate()
    const own = await backUp('before-etcd-1')
    const long = `before-etcd-1.${old.sha256.slice(0, 8)}`
    expect((await listed()).map(({ name }) => name)).toEqual(['before-etcd-1', long])
    expect((await api(`GET clusters/home/snapshots/${long}/copy`)).text).toBe(old.content)
    expect((await api(`DELETE clusters/home/snapshots/${long}/copy`)).json).toEqual({ deleted: long })
    expect((await fixture.coordinator.context.backups.list()).map(({ snapshot }) => snapshot.sha256)).toEqual(
      [own.sha256],
    )
    expect((await listed()).map(({ name }) => name)).toEqual(['before-etcd-1'])
    expect((await api('GET log', await tenant('next'))).text).not.toMatch(
      /deleted|was removed|before-etcd-1\./,
    )
  })

  it("an admin can restore a deleted cluster's backup into a new cluster of that name, with a warning", async () => {
    await create()
    const { content, ...old } = await backUp('snapshot-old')
    await recreate()
    const plan = await api('POST clusters/home/restoration', fixture.admin, { snapshot: 'snapshot-old' })
    expect(planFindingsOf(plan).map(({ code }) => code)).toContain('finding.restore-earlier-cluster')
    expect(plan.text).toContain('snapshot.fetch')
    const { path, authorization } = await orderBackupDownload(fixture.coordinator, fixture.site.hosts[0], old)
    expect(
      (await callApi(fixture.coordinator, `GET ${path}/file`, { headers: { authorization } })).text,
    ).toBe(content)
  })
})

it('restore --onto gives a cluster-scoped token the same 403 for every host name', async () => {
  await create()
  await enrolHost(fixture.coordinator, makeScriptedHost({ name: 'spare', ip: '10.0.0.22' }))
  const token = await tenant('tenant')
  const answers = []
  for (const onto of ['spare', 'node-2', 'unknown']) {
    const { status, json } = await api('POST clusters/home/restoration', token, { snapshot: null, onto })
    answers.push(`${String(status)} ${String(json['message'])}`)
  }
  expect([...new Set(answers)]).toEqual([expect.stringMatching(/^403 your token is only for cluster home/)])
})
