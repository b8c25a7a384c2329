import { createHash, randomBytes } from 'node:crypto'
import type { HostId, StepParams, Time } from '@drover/protocol'
import { backupPathOf, type BackupManifest } from '@drover/protocol/backups'
import { checkArchiveBytes, streamFile } from '../archives/archive-files.ts'
import type { Context } from '../../fleet/context.ts'
import { type LocalArchive, localArchives } from '../archives/local-archives.ts'
import {
  type ChallengeAnswer,
  type CopyHolder,
  standingOf,
  hostCopyStateOf,
} from '../catalog/host-copy-state.ts'
import { recordFalseCopy } from './record-results.ts'

type Deps = Pick<Context, 'state' | 'log' | 'now'>

const COPIES_PER_CHALLENGE = 4

/**
 * Returns a host's due challenges, starting with the copies that have waited longest. If the coordinator no
 * longer has a backup, the challenge has no nonce. The resulting plain hash reveals damage, but doesn't prove
 * that the host has the file.
 */
export const dueChallenges = (
  holder: CopyHolder,
  { local, now }: { readonly local: ReadonlyMap<string, unknown>; readonly now: Time },
): StepParams<'copies.read'>['challenges'] => {
  if (holder.answers.length > 0) return []
  const isRoutineDue = now >= holder.nextChallengeAt
  return [...holder.copies]
    .filter(([path, copy]) => {
      const standing = standingOf(holder, copy, now)
      return standing === 'unproved' ? local.has(path) : isRoutineDue && standing === 'proved'
    })
    .toSorted(([, a], [, b]) => a.waitingSince - b.waitingSince)
    .slice(0, COPIES_PER_CHALLENGE)
    .map(([path]) => ({ path, nonce: local.has(path) ? randomBytes(16).toString('hex') : '' }))
}

/** Returns the right answer, or null if the coordinator's own file is gone or damaged. */
const expectedProof = async (
  { nonce }: ChallengeAnswer,
  { manifest, own }: { readonly manifest: BackupManifest; readonly own: LocalArchive | undefined },
): Promise<string | null> => {
  if (nonce === '') return manifest.sha256
  if (own === undefined) return null
  const hash = createHash('sha256').update(nonce)
  try {
    for await (const chunk of checkArchiveBytes(streamFile(own.path), manifest)) hash.update(chunk)
    return hash.digest('hex')
  } catch {
    return null
  }
}

const checkAnswersOf = async (
  context: Deps,
  [host, holder]: readonly [HostId, CopyHolder],
  local: ReadonlyMap<string, LocalArchive>,
): Promise<void> => {
  const wrong: string[] = []
  for (const answer of holder.answers) {
    const copy = holder.copies.get(answer.path)
    if (copy === undefined) continue
    const expected = await expectedProof(answer, { manifest: copy.manifest, own: local.get(answer.path) })
    copy.waitingSince = context.now()
    if (expected === null) continue
    if (answer.proof !== expected) wrong.push(answer.path)
    else if (answer.nonce !== '') copy.provedAt = context.now()
  }
  for (const path of wrong) recordFalseCopy(context, host, path)
  if (![...holder.copies.values()].some(({ isDamaged }) => isDamaged)) holder.problems.delete('proof')
  holder.answers = []
}

/** Compares the hosts' answers with the coordinator's own files. */
export const checkChallengeAnswers = async (context: Deps, signal: AbortSignal): Promise<void> => {
  const answered = [...hostCopyStateOf(context.state).holders].filter(([, { answers }]) => answers.length > 0)
  if (answered.length === 0) return
  const local = new Map(localArchives(context.state).map((own) => [backupPathOf(own.manifest), own]))
  for (const entry of answered) if (!signal.aborted) await checkAnswersOf(context, entry, local)
}
