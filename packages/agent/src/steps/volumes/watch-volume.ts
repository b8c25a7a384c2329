// Finds out whether a volume's files change while a backup reads them.
import { MINUTE_MS } from '@drover/protocol'
import { planShadow, type ShadowPlan } from '../../core/volumes/shadow-plan.ts'
import {
  findChangedPaths,
  findNewPaths,
  folderOfPath,
  isBelowAny,
  type Survey,
} from '../../core/volumes/survey.ts'
import type { DataChange } from '../../host/files.ts'
import type { HostReader } from '../../host/host.ts'
import { surveyVolume } from '../../host/read/survey-volume.ts'
import type { SourceVolume } from './backup-source.ts'

/** Well over the time after which Linux flushes a mapped page, whose next write then changes the file's times. */
const RECENT_MS = 2 * MINUTE_MS
/** Each of these is read once more. Any change of another file counts as a rewrite. */
const MAX_WATCHED_FILES = 64

export type Watch = {
  readonly volume: SourceVolume
  readonly survey: Survey
  readonly files: ReadonlyMap<string, () => Promise<DataChange | null>>
  plan: ShadowPlan
}

/** `extended` is the only kind that leaves a reading consistent. */
export type Change = {
  readonly watch: Watch
  readonly path: string
  readonly kind: DataChange | 'extended-with-others' | 'unknown'
}

/** If the spec wants a pause for a program that Drover doesn't know, any folder may be part of its data. */
const planOf = ({ pause, rewritten }: SourceVolume, survey: Survey): ShadowPlan =>
  planShadow(survey, pause?.onlyDatabase === false && survey.database === null ? 'all' : rewritten)

/** Whether a pause would cover a change. */
export const isCopied = ({ watch, path }: Pick<Change, 'watch' | 'path'>): boolean =>
  !isBelowAny(watch.plan.liveFolders, path)

/** From now on, a pause covers the folder of this change. */
export const copyFolderOf = ({ watch, path }: Change): void => {
  watch.volume.rewritten.push(folderOfPath(path))
  watch.plan = planOf(watch.volume, watch.survey)
}

export const startWatch = async (host: HostReader, volume: SourceVolume): Promise<Watch> => {
  const survey = await surveyVolume(host, volume.path, { omit: volume.omit, since: Date.now() - RECENT_MS })
  const files = new Map<string, () => Promise<DataChange | null>>()
  const watch = { volume, survey, files, plan: planOf(volume, survey) }
  // A known database doesn't get the benefit of the doubt.
  const mayOnlyGrow = (path: string): boolean =>
    !isBelowAny(watch.plan.caches, path) && (survey.database === null || !isCopied({ watch, path }))
  const newest = [...survey.recent].toSorted((a, b) => b[1] - a[1]).map(([path]) => path)
  const candidates = [...new Set([...survey.mapped, ...newest])].filter(mayOnlyGrow)
  for (const path of candidates.slice(0, MAX_WATCHED_FILES))
    files.set(path, await host.files.watchData(volume.path, path, survey.mapped.has(path)))
  return watch
}

const describeChanges = async (watch: Watch, paths: Iterable<string>): Promise<readonly Change[]> => {
  const changes: Change[] = []
  for (const path of paths) {
    const check = watch.files.get(path)
    const kind = check === undefined ? 'unknown' : await check()
    if (kind !== null) changes.push({ watch, path, kind })
  }
  return changes
}

/** Looks only at the files that were changing already. */
export const findOngoingChanges = (watch: Watch): Promise<readonly Change[]> =>
  describeChanges(watch, watch.files.keys())

/**
 * Returns what has changed since the watches began, in the parts that restic has read in the volumes
 * themselves. restic reads one file after another, so a file that grows may refer to what another has got too
 * late. Growth is harmless only if nothing else there has grown or appeared.
 */
export const findChanges = async (
  host: HostReader,
  watches: readonly Watch[],
  isPaused: boolean,
): Promise<readonly Change[]> => {
  const all = await Promise.all(watches.map((watch) => compareWithSurvey(host, watch, isPaused)))
  const changes = all.flatMap((one) => one.changes)
  const grown = changes.filter(({ kind }) => kind === 'extended')
  if (grown.length === 1 && !all.some(({ hasNewFiles }) => hasNewFiles)) return changes
  return changes.map((one) => (one.kind === 'extended' ? { ...one, kind: 'extended-with-others' } : one))
}

const compareWithSurvey = async (
  host: HostReader,
  watch: Watch,
  isPaused: boolean,
): Promise<{ readonly changes: readonly Change[]; readonly hasNewFiles: boolean }> => {
  const { volume, survey, plan } = watch
  if (isPaused && plan.liveFolders.every((folder) => plan.caches.includes(folder)))
    return { changes: [], hasNewFiles: false }
  const after = await surveyVolume(host, volume.path, { omit: volume.omit, since: survey.since })
  const wasRead = (path: string): boolean =>
    !isBelowAny(plan.caches, path) && !(isPaused && isCopied({ watch, path }))
  return {
    changes: await describeChanges(watch, findChangedPaths(survey, after).filter(wasRead)),
    hasNewFiles: findNewPaths(survey, after).some(wasRead),
  }
}
