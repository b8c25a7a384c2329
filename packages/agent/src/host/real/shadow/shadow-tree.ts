// Brings a shadow copy up to date with a volume, in passes that each read only what may have changed.
import { type BigIntStats, linkSync, statSync } from 'node:fs'
import { stampsMappedWrites } from '../mapped-files.ts'
import {
  hasSameTime,
  isSameType,
  removeEntry,
  statsOf,
  updateAttributes,
  updateFile,
  updateFolder,
  updateSymlink,
} from './update-entry.ts'
import { type VolumeEntry, walkVolume } from './walk-volume.ts'

/** A write changes a file's times before its data lands, and the times are coarse. */
const SETTLE_MS = 30_000

/** What the last pass found at each path. A settled entry is copied for as long as it keeps its signature. */
export type ShadowIndex = Map<string, { readonly signature: string; readonly isSettled: boolean }>

export type ShadowTree = {
  readonly volume: string
  readonly copy: string
  /** The folders that stay empty in the copy, as `VolumeEntry` names them. */
  readonly skipped: ReadonlySet<string>
  index: ShadowIndex
}

/** The first pass also checks the copy itself. The paused one flushes nothing, and so settles nothing. */
export type PassKind = 'first' | 'next' | 'paused'

type Pass = {
  readonly tree: ShadowTree
  readonly kind: PassKind
  readonly settledBefore: number
  /** Only its files settle, because one that is mounted inside the volume may be of another type. */
  readonly device: bigint
  readonly index: ShadowIndex
  /** The first copy of each file that has several links. */
  readonly links: Map<string, Buffer>
  readonly folders: [Buffer, BigIntStats][]
}

const inodeOf = ({ dev, ino }: BigIntStats): string => `${String(dev)}:${String(ino)}`

/** `join` makes one flat string. A template would keep all its parts in memory, for every file. */
const signatureOf = (stats: BigIntStats): string => [inodeOf(stats), stats.size, stats.ctimeNs].join(' ')

const isIntact = (target: Buffer, wanted: BigIntStats): boolean => {
  const present = statsOf(target)
  return present?.isFile() === true && present.size === wanted.size && hasSameTime(present, wanted)
}

/** Removes a copy of another type, and one that may share its data with another file's copy. */
const makeWay = ({ tree }: Pass, { path, stats }: VolumeEntry, target: Buffer): void => {
  const present = statsOf(target)
  if (present === undefined) return
  const isSameFile = tree.index.get(path)?.signature.startsWith(`${inodeOf(stats)} `) === true
  const isShared = present.isFile() && present.nlink > 1n && !(isSameFile && stats.nlink > 1n)
  if (isShared || !isSameType(present, stats)) removeEntry(target)
}

/** Returns true if the file is another link to one that this pass has copied. */
const linkToEarlier = ({ links }: Pass, { stats }: VolumeEntry, target: Buffer): boolean => {
  if (!stats.isFile() || stats.nlink < 2n) return false
  const first = links.get(inodeOf(stats))
  const copied = first && statsOf(first)
  if (first === undefined || copied === undefined) {
    links.set(inodeOf(stats), target)
    return false
  }
  if (statsOf(target)?.ino !== copied.ino) {
    removeEntry(target)
    linkSync(first, target)
  }
  return true
}

function* updateEntry(pass: Pass, entry: VolumeEntry): Generator<number> {
  const { path, stats } = entry
  const target = Buffer.concat([Buffer.from(pass.tree.copy), Buffer.from(path, 'latin1')])
  const signature = signatureOf(stats)
  const known = pass.tree.index.get(path)
  const isLinked = linkToEarlier(pass, entry, target)
  if (known?.isSettled === true && known.signature === signature)
    if (pass.kind !== 'first' || isIntact(target, stats)) return void pass.index.set(path, known)
  const isSettled = stats.isFile() && stats.dev === pass.device && Number(stats.ctimeMs) < pass.settledBefore
  pass.index.set(path, { signature, isSettled })
  if (!isLinked) yield* copyEntry(pass, entry, { target, isSettled })
}

/** Node can't create a pipe or a device, so those come with the extended attributes. */
function* copyEntry(
  pass: Pass,
  entry: VolumeEntry,
  { target, isSettled }: { readonly target: Buffer; readonly isSettled: boolean },
): Generator<number> {
  const { stats } = entry
  makeWay(pass, entry, target)
  if (stats.isDirectory()) {
    updateFolder(entry, target)
    return void pass.folders.push([target, stats])
  }
  if (stats.isFile()) yield* updateFile(entry, target, isSettled)
  if (stats.isSymbolicLink()) updateSymlink(entry, target)
  updateAttributes(target, stats)
}

/** Yields the bytes written after each entry and each block, so that the caller can end it there. */
export function* updateShadow(tree: ShadowTree, kind: PassKind): Generator<number> {
  const maySettle = kind !== 'paused' && stampsMappedWrites(tree.volume)
  const settledBefore = maySettle ? Date.now() - SETTLE_MS : -Infinity
  const { dev: device } = statSync(tree.volume, { bigint: true })
  const pass: Pass = { tree, kind, settledBefore, device, index: new Map(), links: new Map(), folders: [] }
  let isComplete = false
  try {
    for (const entry of walkVolume(tree.volume, tree.skipped)) {
      yield* updateEntry(pass, entry)
      yield 0
    }
    for (const [target, stats] of pass.folders) updateAttributes(target, stats)
    isComplete = true
  } finally {
    tree.index = isComplete ? pass.index : new Map()
  }
}

/** Whether the volume is still as the last pass found it. */
export const isUnchanged = ({ volume, skipped, index }: ShadowTree): boolean => {
  let entries = 0
  for (const { path, stats } of walkVolume(volume, skipped)) {
    if (index.get(path)?.signature !== signatureOf(stats)) return false
    entries += 1
  }
  return entries === index.size
}
