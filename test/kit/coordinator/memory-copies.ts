import { readCopyHead } from '@drover/protocol/node'
import type { CopyRef, CopyStage, CopyStore } from '../../../packages/coordinator/src/copies/copy-store.ts'
import { copyKey } from '../../../packages/coordinator/src/store/copies.ts'

type Held = { readonly bytes: Uint8Array; readonly at: number; readonly uid?: string | undefined }

const WEEK = 7 * 86_400_000

/** An in-memory `BackupStore`, so tests of code that uses a store need no directory. */
export const createMemoryCopies = (now: () => number = Date.now): CopyStore => {
  const held: Readonly<Record<CopyStage, Map<string, Held>>> = { begun: new Map(), whole: new Map() }
  const keyOf = ({ cluster, uid = cluster, name, sha256 }: CopyRef, stage: CopyStage): string =>
    stage === 'whole' ? copyKey(uid, name) : `${copyKey(uid, name)} ${sha256}`
  const found = (snapshot: CopyRef, stage: CopyStage): Held => {
    const copy = held[stage].get(keyOf(snapshot, stage))
    if (copy === undefined) throw new Error(`no copy of ${snapshot.name} is ${stage}`)
    return copy
  }
  const grow = (snapshot: CopyRef, from: number, chunk: Uint8Array): number => {
    const before = held.begun.get(keyOf(snapshot, 'begun'))?.bytes ?? new Uint8Array()
    const bytes = new Uint8Array(Math.max(before.length, from + chunk.length))
    bytes.set(before)
    bytes.set(chunk, from)
    held.begun.set(keyOf(snapshot, 'begun'), { bytes, at: now() })
    return from + chunk.length
  }
  return {
    list: async () =>
      [...held.whole.values()].flatMap(({ bytes, at, uid }) => {
        const snapshot = readCopyHead(bytes)?.snapshot
        return snapshot === undefined ? [] : [{ snapshot, since: at, ...(uid === undefined ? {} : { uid }) }]
      }),
    begun: async (snapshot) => held.begun.get(keyOf(snapshot, 'begun'))?.bytes.length ?? 0,
    requireSpace: async () => undefined,
    append: async (snapshot, from, body) => {
      let at = from
      for await (const chunk of body) at = grow(snapshot, at, chunk)
      return at
    },
    read: async (snapshot, stage) => {
      const { bytes } = found(snapshot, stage)
      return { bytes: bytes.length, data: inChunks(bytes) }
    },
    keep: async (snapshot) => {
      held.whole.set(keyOf(snapshot, 'whole'), {
        bytes: found(snapshot, 'begun').bytes,
        at: now(),
        uid: snapshot.uid,
      })
      held.begun.delete(keyOf(snapshot, 'begun'))
    },
    remove: async (snapshot, stage) => void held[stage].delete(keyOf(snapshot, stage)),
    clear: async (at) => {
      const old = [...held.begun].filter(([, half]) => at - half.at > WEEK)
      for (const [key] of old) held.begun.delete(key)
      return old.length
    },
    assign: async (_owner, copies) => {
      for (const copy of copies) {
        const unowned = held.whole.get(copyKey(copy.cluster, copy.name))
        if (unowned !== undefined) held.whole.set(keyOf(copy, 'whole'), { ...unowned, uid: copy.uid })
        held.whole.delete(copyKey(copy.cluster, copy.name))
      }
    },
    placeOf: (cluster) => `memory/${cluster}`,
  }
}

/** Yields odd-sized chunks, like a network would. */
async function* inChunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 70_001) yield bytes.subarray(at, at + 70_001)
}
