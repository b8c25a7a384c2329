import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type Snapshot, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { walEntry, walSegment, walState } from '@drover/test/kit/fake-host/etcd-log.ts'
import { readK3sEventLog, powerCycle } from '@drover/test/kit/fake-host/fake-host.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const models = createPreparedHostFactory()
const SERVER = '/var/lib/rancher/k3s/server'
const FOLDER = '/var/lib/drover/snapshots/older'
const COPY = Buffer.from('a copy of an etcd member')
const shaOf = (bytes: Buffer | string): string => createHash('sha256').update(bytes).digest('hex')
const SNAPSHOT: Snapshot = {
  name: 'older',
  cluster: STEP_TEST_PARAMS['k3s.restore'].cluster,
  incarnation: 1,
  datastore: 'etcd',
  at: 1,
  bytes: COPY.length,
  sha256: shaOf(COPY),
  grade: 'consistent',
  objects: 3,
  version: 'v1.36.2+k3s1',
  token: shaOf(`${STEP_TEST_SECRETS['server-token']}\n`).slice(0, 12),
}

const order = (change: Partial<StepParams<'k3s.restore'>> = {}): TypedOrder =>
  ({
    ...orderForCase('k3s.restore'),
    params: { ...STEP_TEST_PARAMS['k3s.restore'], datastore: 'etcd', sha256: SNAPSHOT.sha256, ...change },
  }) as TypedOrder

/** A running server on etcd, with a snapshot of it. */
const fresh = async (): Promise<string> => {
  const root = await models('k3s.set-aside')
  mkdirSync(`${root}${FOLDER}`, { recursive: true, mode: 0o700 })
  writeFileSync(`${root}${FOLDER}/etcd.db`, COPY, { mode: 0o600 })
  writeFileSync(`${root}${FOLDER}/meta.json`, JSON.stringify(SNAPSHOT), { mode: 0o600 })
  writeFileSync(`${root}${SERVER}/db/etcd/member/before`, 'data before')
  return root
}

const unitStatus = async (root: string): Promise<string> => {
  const { active, enabled } = await fakeHostAt(root).units.state('k3s')
  return `${active} ${String(enabled)}`
}

const incarnation = (root: string): unknown =>
  (JSON.parse(readFileSync(`${root}/var/lib/drover/claim.json`, 'utf8')) as { incarnation: unknown })
    .incarnation
const isRestored = (root: string, from: Buffer = COPY): boolean =>
  existsSync(`${root}${SERVER}/db/etcd/member/restored`) &&
  readFileSync(`${root}${SERVER}/db/etcd/member/restored`).equals(from)
const hasRollbackCopy = (root: string): boolean =>
  existsSync(`${root}${SERVER}/db.before-2/etcd/member/before`)
const resets = (root: string): number => readK3sEventLog(root).filter((line) => line === 'reset').length

/** A server that was stopped for a move. Its last entry isn't marked as committed. */
const stopped = async (): Promise<string> => {
  const root = await models('etcd.stop')
  mkdirSync(`${root}${SERVER}/db/etcd/member/snap`, { recursive: true })
  writeFileSync(`${root}${SERVER}/db/etcd/member/snap/db`, COPY)
  writeFileSync(`${root}${SERVER}/db/etcd/member/before`, 'data before')
  await executeStepOnFakeHost({ root, order: orderForCase('etcd.stop') })
  return root
}
const REPLAYED = Buffer.concat([
  COPY,
  walSegment(walEntry(1, 1), walEntry(2, 2), walState(2, 2), walEntry(2, 3), walState(2, 3)),
])

const SOURCES = {
  snapshot: { prepare: fresh, restore: order(), data: COPY, maxResets: { kill: 1, power: 2 } },
  log: {
    prepare: stopped,
    restore: order({ fromLog: true, snapshot: undefined, sha256: undefined, request: undefined }),
    data: Buffer.concat([REPLAYED, Buffer.from(shaOf(REPLAYED), 'hex')]),
    // Both resets are repeated if the step dies between removing the staged snapshot and recording its result.
    maxResets: { kill: 4, power: 4 },
  },
}

describe('k3s.restore on etcd', () => {
  it('creates a one-member cluster from the snapshot, keeps the old data, and leaves k3s stopped', async () => {
    const root = await fresh()
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { objects: 3, aside: `${SERVER}/db.before-2` },
    })
    expect([
      isRestored(root),
      hasRollbackCopy(root),
      incarnation(root),
      resets(root),
      await unitStatus(root),
    ]).toEqual([true, true, 2, 1, 'inactive false'])
    expect((await fakeHostAt(root).units.state('drover-k3s-reset-2')).load).toBe('not-found')
  })

  it("an etcd restore writes the server/token file on a host that wasn't a server before", async () => {
    const root = await fresh()
    rmSync(`${root}${SERVER}/token`, { force: true })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readFileSync(`${root}${SERVER}/token`, 'utf8')).toBe(`${STEP_TEST_SECRETS['server-token']}\n`)
    expect(statSync(`${root}${SERVER}/token`).mode & 0o777).toBe(0o600)
  })

  it('runs the cluster reset with an empty --server flag', async () => {
    const root = await fresh()
    const commands: (readonly string[])[] = []
    const host = fakeHostAt(root)
    await executeStepOnFakeHost({
      root,
      order: order(),
      host: withHostOverrides(host, {
        tools: { change: (tool, args, stdin) => (commands.push(args), host.tools.change(tool, args, stdin)) },
      }),
    })
    expect(commands.flatMap((args) => args.slice(args.indexOf('--') + 1))).toEqual([
      '/usr/local/bin/k3s',
      'server',
      '--server=',
      '--etcd-s3=false',
      '--cluster-reset',
      `--cluster-reset-restore-path=${FOLDER}/etcd.db`,
    ])
  })

  it("rolls back and reports k3s's error when k3s rejects the snapshot", async () => {
    const root = await fresh()
    updateHostState(
      root,
      (state) =>
        void (state.resetFault =
          'Error: preparing server: bootstrap data already found and encrypted with different token'),
    )
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({ type: 'FAILED', code: 'k3s.reset', undone: 'undone' })
    expect(JSON.stringify(end)).toContain('encrypted with different token')
    expect([
      isRestored(root),
      hasRollbackCopy(root),
      existsSync(`${root}${SERVER}/db/etcd/member/before`),
      incarnation(root),
      await unitStatus(root),
    ]).toEqual([false, false, true, 1, 'active true'])
  })

  it('refuses a snapshot of the other datastore type and changes nothing', async () => {
    const root = await fresh()
    expect(await executeStepOnFakeHost({ root, order: order({ datastore: 'sqlite' }) })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.datastore',
      undone: 'nothing-to-undo',
    })
    expect(await unitStatus(root)).toBe('active true')
  })
})

describe.each(Object.entries(SOURCES))(
  'k3s.restore from an etcd %s',
  (_source, { prepare, restore, data, maxResets }) => {
    const countChanges = async (): Promise<number> => {
      const root = await prepare()
      let changes = 0
      await executeStepOnFakeHost({
        root,
        order: restore,
        host: interceptMutations(fakeHostAt(root), async (_name, _what, go) => {
          changes += 1
          return go()
        }),
      })
      return changes
    }

    it.each(['before', 'after', 'power'] as const)(
      'resumes to the same result when killed at any of its changes (%s)',
      async (when) => {
        const changes = await countChanges()
        expect(changes).toBeGreaterThan(5)
        for (let killAt = 1; killAt <= changes; killAt += 1) {
          const root = await prepare()
          let at = 0
          let isDead = false
          const host = interceptMutations(fakeHostAt(root), async (_name, _what, go) => {
            at += 1
            if (isDead || (at === killAt && when === 'before')) throw ((isDead = true), new Error('killed'))
            const result = await go()
            if (at === killAt) throw ((isDead = true), new Error('killed'))
            return result
          })
          const run = executeStepOnFakeHost({
            root,
            order: restore,
            host,
            hook: () => {
              if (isDead) throw new Error('killed')
            },
          })
          await expect(run).rejects.toThrow('killed')
          if (when === 'power') powerCycle(root)
          expect(
            await executeStepOnFakeHost({ root, order: restore }),
            `killed at ${String(killAt)}`,
          ).toMatchObject({
            type: 'DONE',
          })
          expect([
            isRestored(root, data),
            hasRollbackCopy(root),
            incarnation(root),
            await unitStatus(root),
            (await fakeHostAt(root).units.state('drover-k3s-reset-2')).load,
          ]).toEqual([true, true, 2, 'inactive false', 'not-found'])
          expect(resets(root)).toBeLessThanOrEqual(maxResets[when === 'power' ? 'power' : 'kill'])
        }
      },
    )
  },
)
