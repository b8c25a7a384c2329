import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { DroverError, SnapshotSchema } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import type { LoopbackResponse } from '../../host/loopback.ts'

const models = createPreparedHostFactory()
const fresh = async (): Promise<string> => {
  const root = await models('snapshot.take on etcd')
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) etcd.keys = ['/bootstrap/0123', '/registry/a', '/registry/b']
  })
  return root
}
const order = orderForCase('snapshot.take on etcd')
const OWN = '11757004636526054976'
const SNAPSHOTS = '/var/lib/drover/snapshots'
const ETCD = '/var/lib/rancher/k3s/server/db/etcd'

const setHealth = (root: string, healthy: boolean): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) etcd.healthy = healthy
  })
/** A host whose etcd member responds differently once the copy has started. */
const hostChangingDuringCopy = (
  root: string,
  then: (url: string) => LoopbackResponse | null | undefined,
): HostWriter => {
  const made = { copy: false }
  const host = fakeHostAt(root, ({ url }) => (made.copy ? then(url) : undefined))
  const copy: HostWriter['etcd']['copy'] = (wanted) => {
    made.copy = true
    return host.etcd.copy(wanted)
  }
  return withHostOverrides(host, { etcd: { copy } })
}

describe('snapshot.take on etcd', () => {
  it("stores the member's snapshot with its revision, leader and member list", async () => {
    const root = await fresh()
    const end = await executeStepOnFakeHost({ root, order })
    const meta = SnapshotSchema.parse(JSON.parse(readFileSync(`${root}${SNAPSHOTS}/first/meta.json`, 'utf8')))
    expect(end).toMatchObject({ type: 'DONE', result: meta })
    expect(meta).toMatchObject({
      datastore: 'etcd',
      grade: 'consistent',
      objects: 2,
      etcd: {
        member: OWN,
        revision: { before: 3, after: 3 },
        leader: { before: OWN, after: OWN },
        members: ['one-56d8ffb8'],
      },
    })
    const file = readFileSync(`${root}${SNAPSHOTS}/first/etcd.db`)
    expect([meta.bytes, meta.sha256]).toEqual([file.length, createHash('sha256').update(file).digest('hex')])
    expect(readdirSync(`${root}${SNAPSHOTS}/first`)).toEqual(['etcd.db', 'meta.json'])
    expect(statSync(`${root}${SNAPSHOTS}/first/etcd.db`).mode & 0o777).toBe(0o600)
  })

  it('marks the snapshot as degraded and counts objects locally when the member is unhealthy', async () => {
    const root = await fresh()
    setHealth(root, false)
    expect(await executeStepOnFakeHost({ root, order })).toMatchObject({
      type: 'DONE',
      result: { grade: 'degraded', objects: 2 },
    })
  })

  it('marks the snapshot as degraded when the leader changes during the copy', async () => {
    const root = await fresh()
    const status = JSON.stringify({ header: { member_id: OWN, revision: '15' }, leader: '7', raftIndex: '9' })
    const host = hostChangingDuringCopy(root, (url) =>
      url.endsWith('/status') ? { status: 200, body: status } : undefined,
    )
    expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({
      type: 'DONE',
      result: {
        grade: 'degraded',
        etcd: { revision: { before: 3, after: 15 }, leader: { before: OWN, after: '7' } },
      },
    })
  })

  it('marks the snapshot as degraded when the member stops responding during the copy', async () => {
    const root = await fresh()
    expect(
      await executeStepOnFakeHost({ root, order, host: hostChangingDuringCopy(root, () => null) }),
    ).toMatchObject({
      type: 'DONE',
      result: { grade: 'degraded', etcd: { leader: { before: OWN, after: null } } },
    })
  })

  it('refuses to snapshot a learner', async () => {
    const root = await fresh()
    updateHostState(root, ({ etcd }) => {
      if (etcd !== null) etcd.members = etcd.members.map((one) => ({ ...one, learner: true }))
    })
    const end = await executeStepOnFakeHost({ root, order })
    expect(end).toMatchObject({ type: 'FAILED', code: 'snapshot.none', undone: 'nothing-to-undo' })
    expect('message' in end && end.message).toContain('learner')
  })

  it.each<[string, (root: string) => void]>([
    ['has no member', (root) => rmSync(`${root}${ETCD}`, { recursive: true })],
    [
      'has k3s down',
      (root) =>
        updateHostState(root, ({ units }) => void Object.assign(units['k3s'] ?? {}, { active: 'inactive' })),
    ],
  ])('an etcd snapshot is refused when the host %s', async (_what, damage) => {
    const root = await fresh()
    damage(root)
    expect(await executeStepOnFakeHost({ root, order })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.none',
      undone: 'nothing-to-undo',
    })
    expect(existsSync(`${root}${SNAPSHOTS}`)).toBe(false)
  })

  it.each(['etcd.copy', 'snapshot.damaged', 'step.space'] as const)(
    'leaves no partial snapshot when the copy fails with %s',
    async (code) => {
      const root = await fresh()
      expect(await executeStepOnFakeHost({ root, order: orderForCase('snapshot.take') })).toMatchObject({
        type: 'FAILED',
      })
      const copy: HostWriter['etcd']['copy'] = async ({ to }) => {
        writeFileSync(`${root}${to}`, 'the first half')
        throw new DroverError(code, 'no more')
      }
      const host = withHostOverrides(fakeHostAt(root), { etcd: { copy } })
      expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({
        type: 'FAILED',
        code,
        undone: 'undone',
      })
      expect(existsSync(`${root}${SNAPSHOTS}`)).toBe(false)
    },
  )

  it("an etcd snapshot fails when there isn't enough disk space for etcd's database", async () => {
    const root = await fresh()
    const host = fakeHostAt(root)
    const stat: HostWriter['files']['stat'] = async (path) => {
      const found = await host.files.stat(path)
      return found !== null && path.endsWith('/snap/db') ? { ...found, bytes: 10 ** 9 } : found
    }
    const large = { files: { freeBytes: async () => 3_145_728, stat } }
    const end = await executeStepOnFakeHost({ root, order, host: withHostOverrides(host, large) })
    expect(end).toMatchObject({ type: 'FAILED', code: 'step.space' })
    expect('message' in end && end.message).toContain('needs 1018 MB')
  })
})
