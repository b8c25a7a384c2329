import { type ClusterResponse, formatNameList } from '@drover/protocol'
import { type Document, parseDocument } from 'yaml'
import { executePlan } from '../actions/execute-plan.ts'
import { describeVolumeLosses, finishLastRun } from '../actions/recover-volumes.ts'
import { withFetchedBackup } from '../actions/wait-for-fetch.ts'
import { CliError } from '../cli-error.ts'
import { specBodyOf } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { fetchCluster } from '../queries/resources.ts'
import type { Session } from '../up/session.ts'
import { defaultServerCount, editedText } from '../up/spec-text.ts'
import { readRecovery } from './backup-source.ts'
import type { SiteOptions } from './options.ts'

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
  while ((await readRecovery(io)).fetchingArtifacts === true) await io.sleep(500)
}

/** Restores the newest backup onto the first host. The plan and the volumes' ages are the summary of the loss. */
export const restoreOntoFirstHost = async (
  session: Session,
  { io, cluster, hosts, options }: ClusterOnSite,
): Promise<void> => {
  const { name, members } = cluster
  const [onto = ''] = hosts
  if (members.some(({ host }) => host === onto)) {
    session.progress.pause()
    return void (await finishLastRun(io, name))
  }
  const without = members.map(({ host }) => host)
  await awaitCache(session, io)
  session.progress.pause()
  const afterwards = await describeVolumeLosses(io, name, without)
  const request = { params: { name }, body: { snapshot: null, onto, without } }
  const plan = await withFetchedBackup(io, name, () => io.client().call('snapshot.restore', request))
  io.out('\n')
  await executePlan(io, plan, { ...options, afterwards, wait: true })
}

/** Applies a change that the user has approved with the command itself. */
export const changeSpec = async (
  { io, cluster: { name } }: ClusterOnSite,
  edit: (doc: Document) => void,
): Promise<void> => {
  const { text, files } = await io.client().call('cluster.spec', { params: { name } })
  const doc = parseDocument(text)
  edit(doc)
  const body = specBodyOf(editedText(doc, text), files)
  io.out('\n')
  await executePlan(io, await io.client().call('cluster.forecast', { params: { name }, query: {}, body }), {
    yes: true,
    wait: true,
  })
}

/** A cluster on etcd gets three servers if there are enough hosts. The others become agents. */
export const addOtherHosts = async (site: ClusterOnSite): Promise<void> => {
  const { io, cluster, hosts } = site
  const { spec, members } = await fetchCluster(io, cluster.name)
  if (hosts.every((name) => members.some(({ host }) => host === name))) return
  const count = spec?.datastore === 'etcd' ? defaultServerCount(hosts.length) : 1
  await changeSpec(site, (doc) => {
    doc.setIn(['servers', 'names'], doc.createNode(hosts.slice(0, count), { flow: true }))
    doc.deleteIn(['servers', 'count'])
    if (hosts.length > count)
      doc.setIn(['agents', 'names'], doc.createNode(hosts.slice(count), { flow: true }))
  })
}
