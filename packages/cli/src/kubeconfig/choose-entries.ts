import { isDeepStrictEqual } from 'node:util'
import type { Entry, KubeconfigEntries, Section, Settings } from './kubeconfig-document.ts'

/** The cluster, user and context of a kubeconfig that Drover made. */
export type NewEntries = Readonly<Record<Section, Entry>>

/** Marks the clusters that Drover added, so that a rebuilt cluster replaces its predecessor. */
const DROVER_EXTENSION = { name: 'drover', extension: { provider: 'drover' } }

const extensionsOf = ({ extensions }: Settings): readonly unknown[] =>
  Array.isArray(extensions) ? extensions : []
export const isMarked = (cluster: Settings): boolean =>
  extensionsOf(cluster).some((one) => isDeepStrictEqual(one, DROVER_EXTENSION))

const certificatesOf = ({ 'certificate-authority-data': data }: Settings): readonly string[] =>
  Buffer.from(typeof data === 'string' ? data : '', 'base64')
    .toString()
    .split(/-----[A-Z ]+-----/)
    .map((body) => body.replaceAll(/\s/g, ''))
    .filter((body) => body !== '')

/** A cluster is known by its CA. An address alone proves little, because private addresses repeat. */
export const isSameCluster = (old: Settings, added: Settings): boolean =>
  certificatesOf(old).some((certificate) => certificatesOf(added).includes(certificate)) ||
  (isMarked(old) && old['server'] === added['server'])

const find = (existing: KubeconfigEntries, section: Section, name: string): Settings | undefined =>
  existing[section].find((entry) => entry.name === name)?.settings

/** True if these names are unused, or belong to an earlier kubeconfig of the same cluster and user. */
const areNamesFree = (existing: KubeconfigEntries, { clusters, users, contexts }: NewEntries): boolean => {
  const cluster = find(existing, 'clusters', clusters.name)
  if (cluster !== undefined && !isSameCluster(cluster, clusters.settings)) return false
  const related = existing.contexts.filter(
    ({ name, settings }) => name === contexts.name || settings['user'] === users.name,
  )
  const isUserOrphaned = related.length === 0 && find(existing, 'users', users.name) !== undefined
  return (
    !(isUserOrphaned && cluster === undefined) &&
    related.every(({ settings }) => settings['cluster'] === clusters.name && settings['user'] === users.name)
  )
}

const withSuffix = ({ clusters, users, contexts }: NewEntries, suffix: string): NewEntries => ({
  clusters: { ...clusters, name: clusters.name + suffix },
  users: { ...users, name: users.name + suffix },
  contexts: {
    name: contexts.name + suffix,
    settings: { cluster: clusters.name + suffix, user: users.name + suffix },
  },
})

/**
 * Returns the entries to write. Their names get a suffix such as `-2` if another cluster uses the names.
 * Settings that the user added, such as a namespace or a proxy, are kept.
 */
export const chooseEntries = (existing: KubeconfigEntries, added: NewEntries): NewEntries => {
  let named = added
  for (let number = 2; !areNamesFree(existing, named); number += 1)
    named = withSuffix(added, `-${String(number)}`)
  const { clusters, users, contexts } = named
  // kubectl rejects these two settings in combination with `certificate-authority-data`.
  const {
    'certificate-authority': _file,
    'insecure-skip-tls-verify': _insecure,
    ...kept
  } = find(existing, 'clusters', clusters.name) ?? {}
  const mark = isMarked(kept) ? {} : { extensions: [...extensionsOf(kept), DROVER_EXTENSION] }
  return {
    clusters: { ...clusters, settings: { ...kept, ...clusters.settings, ...mark } },
    users,
    contexts: {
      ...contexts,
      settings: { ...find(existing, 'contexts', contexts.name), ...contexts.settings },
    },
  }
}
