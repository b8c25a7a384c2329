import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Snapshot } from '@drover/protocol'
import { copySealer, toText, utf8 } from '@drover/protocol/node'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { sealWhole, snapshotOf } from '@drover/test/kit/coordinator/copy-order.ts'
import { createMemoryCopies } from '@drover/test/kit/coordinator/memory-copies.ts'
import { commit } from '../commit.ts'
import { boxSecret, secretId, SNAPSHOT_KEY } from '../store/secrets.ts'
import { copyKeyOf, copyKeys } from './copy-keys.ts'
import type { CopyStore } from './copy-store.ts'
import { openFrames } from './open-copy.ts'
import { renewSeals, ROLLBACK_MS } from './renew-seals.ts'
import { dropCopy } from './drop-copy.ts'

const PLAIN = randomBytes(2 * 1_048_576 + 500)
const SHARED = new Uint8Array(randomBytes(32))
const [OLD, NEW] = ['manual-aaaaaaaaaaaaaaaa', 'manual-bbbbbbbbbbbbbbbb'].map((name) =>
  snapshotOf(PLAIN, { name }),
) as [Snapshot, Snapshot]
const held = {} as { coordinator: TestCoordinator }
const never = new AbortController().signal

const put = async (snapshot: Snapshot, key: Uint8Array): Promise<void> => {
  const { context } = held.coordinator
  const { copies } = context
  await copies.append(snapshot, 0, Readable.from([sealWhole(copySealer(snapshot, key), PLAIN)]))
  await copies.keep(snapshot)
  await context.turn(() => commit(context, { copies: [{ snapshot, since: 1, from: null, word: 'alone' }] }))
}
/** Decrypts a backup. Throws if none of the keys works. */
const open = async (snapshot: Snapshot, keys: readonly Uint8Array[]): Promise<Buffer> => {
  const parts: Uint8Array[] = []
  const copy = await held.coordinator.context.copies.read(snapshot, 'whole')
  for await (const part of openFrames(copy, keys)) parts.push(part)
  return Buffer.concat(parts)
}

beforeEach(async () => {
  held.coordinator = await startTestCoordinator({ copies: () => createMemoryCopies() })
  const { context } = held.coordinator
  const { kek } = context.keys
  const secret = { id: secretId('home', SNAPSHOT_KEY), value: utf8(toText(SHARED)), kek, now: 1 }
  await context.turn(async () => commit(context, { secrets: [await boxSecret(secret)] }))
  await put(OLD, SHARED)
  await put(NEW, copyKeyOf(kek, NEW))
  await renewSeals(context, never)
  held.coordinator.clock.advance(ROLLBACK_MS)
})
afterEach(() => held.coordinator.remove())

it('reads a backup encrypted with the cluster-wide key, and re-encrypts it after the rollback period', async () => {
  const { context } = held.coordinator
  expect((await open(OLD, await copyKeys(context, OLD))).equals(PLAIN)).toBe(true)
  expect(await renewSeals(context, never)).toBe(1)
  await expect(open(OLD, [SHARED])).rejects.toThrow('another key')
  for (const snapshot of [OLD, NEW])
    expect((await open(snapshot, [copyKeyOf(context.keys.kek, snapshot)])).equals(PLAIN)).toBe(true)
  expect(await renewSeals(context, never)).toBe(0)
})

it("re-encrypts an earlier cluster's backup in that cluster's own folder", async () => {
  const { context } = held.coordinator
  const { settled, spec } = buildInput({ hosts: [] }).input
  const cluster = { name: 'home', revision: 1, generation: 1, spec, settled, createdAt: 1 }
  await commit(context, { clusters: [{ ...cluster, uid: 'home.first' }] })
  await put(OLD, SHARED)
  await commit(context, { deletedCopies: [NEW] })
  await commit(context, { clusters: [{ ...cluster, uid: 'home.second' }] })
  expect(await renewSeals(context, never)).toBe(1)
  const earlier = { ...OLD, uid: 'home.first' }
  expect((await open(earlier, [copyKeyOf(context.keys.kek, OLD)])).equals(PLAIN)).toBe(true)
  await expect(open(OLD, [SHARED])).rejects.toThrow('no copy')
})

it("one backup's key doesn't decrypt another backup", async () => {
  await expect(open(NEW, [copyKeyOf(held.coordinator.context.keys.kek, OLD)])).rejects.toThrow('another key')
})

it('leaves the backup unchanged when re-encryption is aborted, and starts over next time', async () => {
  const { context } = held.coordinator
  await expect(renewSeals(context, AbortSignal.abort())).rejects.toThrow('aborted')
  expect((await open(OLD, [SHARED])).equals(PLAIN)).toBe(true)
  expect(await context.copies.begun(OLD)).toBe(0)
  expect(await renewSeals(context, never)).toBe(1)
})

it("continues past a damaged backup, and doesn't bring back one that was deleted meanwhile", async () => {
  const { context } = held.coordinator
  const rotten = snapshotOf(PLAIN, { name: 'manual-cccccccccccccccc', at: 1 })
  const gone = snapshotOf(PLAIN, { name: 'manual-dddddddddddddddd', at: 2 })
  await put(rotten, new Uint8Array(randomBytes(32)))
  await put(gone, SHARED)
  const { read } = context.copies
  const copies: CopyStore = {
    ...context.copies,
    read: async (snapshot, stage) => {
      if (snapshot.name === gone.name && stage === 'begun') {
        for (const copy of context.world.copies.values())
          if (copy.snapshot.name === gone.name) await dropCopy(context, copy, { why: 'somebody deleted it' })
      }
      return read(snapshot, stage)
    },
  }
  await renewSeals({ ...context, copies }, never)
  expect((await open(OLD, [copyKeyOf(context.keys.kek, OLD)])).equals(PLAIN)).toBe(true)
  expect((await context.copies.list()).map(({ snapshot }) => snapshot.name)).not.toContain(gone.name)
  expect(held.coordinator.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
})
