import { type ClusterResponse, formatNameList } from '@drover/protocol'
import { type Document, parseDocument } from 'yaml'
import { executePlan } from '../actions/execute-plan.ts'
import { continueRecovery, readClusterRecovery } from '../actions/follow-recovery.ts'
import { offerToEndHold } from '../actions/recovery-consent.ts'
import { withFetchedBackup } from '../actions/wait-for-fetch.ts'
import { CliError } from '../cli-error.ts'
import { specBodyOf } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { fetchCluster } from '../queries/resources.ts'
import type { Session } from '../up/session.ts'
import { editedText } from '../up/spec-text.ts'
import { readRecovery } from './backup-source.ts'
import type { SiteOptions } from './options.ts'
import { rememberNewNames } from '../up/remember-new-names.ts'
import { prepareLocalFiles } from '../up/update-local-files.ts'
import { finishLastRun } from '../actions/last-run.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

/** A cluster as its coordinator's backup has it, and the new hosts that take it. */
export type ClusterOnSite = {
  readonly io: Io
  readonly cluster: ClusterResponse
  readonly hosts: readonly string[]
  readonly options: SiteOptions
}

export const chooseLostCluster = async (
  { commandLine }: Session,
  io: Io,
  { name }: SiteOptions,
): Promise<ClusterResponse> => {
  const all = await io.client().call('cluster.list')
  const [first, other] = all.filter((cluster) => cluster.name === (name ?? cluster.name))
  if (first !== undefined && other === undefined) return fetchCluster(io, first.name)
  throw new CliError(
    2,
    `the coordinator is restored, with these clusters: ${formatNameList(all.map((one) => one.name)) || 'none'}`,
    {
      remedy: `Add --name with the one that these hosts take, to: ${commandLine}`,
    },
  )
}

/** The coordinator fetches the cache's files from the target by itself, and gives up on a failing one. */
const awaitCache = async ({ progress }: Session, io: Io): Promise<void> => {
  progress.stage('Fetching k3s and restic from the backups')
  const poll = async () => ((await readRecovery(io)).fetchingArtifacts === true ? new Pending() : undefined)
  await waitFor(io, { what: 'k3s and restic', hasDisplay: true, poll })
}

/**
 * Has the coordinator plan the cluster on the new hosts, and follows that once it is approved. After an
 * interruption, the members are the new hosts already.
 */
export const recoverCluster = async (session: Session, site: ClusterOnSite): Promise<void> => {
  const { io, cluster, hosts, options } = site
  const { name, members } = cluster
  const isBegun = members.some(({ host }) => host === hosts[0])
  const earlier = isBegun ? await readClusterRecovery(io, name) : null
  if (!isBegun) await awaitCache(session, io)
  session.progress.pause()
  if (isBegun && options.rehearse === true) {
    await finishLastRun(io, name)
    return
  }
  if (earlier?.state === 'open') {
    await offerToEndHold(io, options)
    return continueRecovery(io, earlier)
  }
  const body = {
    hosts: earlier?.hosts ?? members.map(({ host }) => host),
    with: [...hosts],
    shrink: true as const,
  }
  const plan = await withFetchedBackup(io, name, () =>
    io.client().call('cluster.recover', { params: { name }, body }),
  )
  if (plan.quiet) return offerToEndHold(io, options)
  io.out('\n')
  const updateFiles = await prepareLocalFiles(io, cluster, { lost: body.hosts })
  const onApproved = async (): Promise<void> => {
    if (options.rehearse === true) return
    session.ifInterrupted(`The recovery of ${name} goes on by itself.`)
    rememberNewNames(io, plan)
    io.out(await updateFiles())
  }
  await executePlan(io, plan, { ...options, wait: true, onApproved })
}

/** Applies a change that the user has approved with the command itself. */
export const changeSpec = async (
  { io, cluster: { name } }: ClusterOnSite,
  edit: (doc: Document) => void,
): Promise<void> => {
  const { text, files, revision } = await io.client().call('cluster.spec', { params: { name } })
  const doc = parseDocument(text)
  edit(doc)
  const body = specBodyOf(editedText(doc, text), files)
  io.out('\n')
  const plan = await io
    .client()
    .call('cluster.forecast', { params: { name }, query: { base: revision }, body })
  await executePlan(overrideIo(io, { hasMoreToDo: true }), plan, { yes: true, wait: true })
}
