// After a replacement, kubectl's contexts must no longer point to a lost server.
import { existsSync } from 'node:fs'
import { isSameCluster, isMarked } from '../kubeconfig/choose-entries.ts'
import {
  type Entry,
  type KubeconfigDocument,
  removeEntries,
  renderDocument,
  setEntry,
  setField,
} from '../kubeconfig/kubeconfig-document.ts'
import {
  assertWritable,
  findKubeconfigFiles,
  readKubeconfigFile,
  withKubeconfigLocks,
  writePrivateFile,
} from '../kubeconfig/kubeconfig-file.ts'
import type { KnownServer } from './known-fleet.ts'

export type ServerChange = {
  readonly cluster: string
  readonly before: readonly KnownServer[]
  readonly after: readonly KnownServer[]
  /** The API's address from now on, and that of this machine's forwarder. */
  readonly endpoint: string | null
  readonly forwarder: string | null
}

const urlsOf = (servers: readonly KnownServer[]): readonly unknown[] => servers.flatMap(({ urls }) => urls)

/** Private addresses repeat between clusters, so the name must fit too. */
const isEntryOf = ({ cluster, before, forwarder }: ServerChange, { name, settings }: Entry): boolean =>
  isMarked(settings) &&
  [name, name.replace(/-\d+$/, '')].includes(cluster) &&
  [...urlsOf(before), forwarder].includes(settings['server'])

const isLost = ({ before, after }: ServerChange, url: unknown): boolean =>
  urlsOf(before).includes(url) && !urlsOf(after).includes(url)

/** Each server has a context named `CONTEXT/SERVER`, with a cluster and a user of that name. */
const updateServerContexts = (
  document: KubeconfigDocument,
  change: ServerChange,
  { context, entries }: { readonly context: string; readonly entries: readonly Entry[] },
): readonly string[] => {
  const [model] = entries
  const user = document.users.find(({ name }) => name === model?.name)
  if (model === undefined || user === undefined) return []
  const wanted = change.after.map(({ name, urls: [server] }) => ({ name: `${context}/${name}`, server }))
  for (const { name, server } of wanted) {
    const old = entries.find((entry) => entry.name === name)?.settings
    if (old !== undefined && !isLost(change, old['server'])) continue
    setEntry(document, 'clusters', { name, settings: { ...(old ?? model.settings), server } })
    if (old !== undefined) continue
    setEntry(document, 'users', { name, settings: user.settings })
    setEntry(document, 'contexts', { name, settings: { cluster: name, user: name } })
  }
  const gone = entries.map(({ name }) => name).filter((name) => wanted.every((one) => one.name !== name))
  if (gone.includes(document.currentContext)) setField(document, 'current-context', context)
  return gone
}

const updateDocument = (document: KubeconfigDocument, change: ServerChange): void => {
  const own = document.clusters.find((entry) => isEntryOf(change, entry))
  if (own === undefined) return
  const server = [change.endpoint, ...urlsOf(change.after)].find((url) => url && !isLost(change, url))
  if (server !== undefined && isLost(change, own.settings['server']))
    setEntry(document, 'clusters', { ...own, settings: { ...own.settings, server } })
  const ofServers = document.clusters.filter(
    ({ name, settings }) => name.includes('/') && isMarked(settings) && isSameCluster(settings, own.settings),
  )
  const gone = [...Map.groupBy(ofServers, ({ name }) => name.replace(/\/[^/]*$/, ''))].flatMap(
    ([context, entries]) => updateServerContexts(document, change, { context, entries }),
  )
  removeEntries(document, gone)
}

/** Changes only entries that Drover has added, and returns the files that it has written. */
export const updateContexts = (change: ServerChange): readonly string[] => {
  const paths = findKubeconfigFiles(undefined).paths.filter((path) => existsSync(path))
  return withKubeconfigLocks(paths, () =>
    paths.filter((path) => {
      const document = readKubeconfigFile(path)
      const before = renderDocument(document)
      updateDocument(document, change)
      const text = renderDocument(document)
      if (text === before) return false
      assertWritable(path)
      writePrivateFile(path, text)
      return true
    }),
  )
}
