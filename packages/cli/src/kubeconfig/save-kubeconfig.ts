import { resolve } from 'node:path'
import { entriesOf } from './merge-kubeconfig.ts'
import { isSameCluster } from './choose-entries.ts'
import { assertWritable, readKubeconfigFile, refuseFile, writePrivateFile } from './kubeconfig-file.ts'

const refuseOtherEntries = (path: string): Error =>
  refuseFile(path, 'has other clusters or users, which would be lost', 'Add --merge to keep them')

/** Throws unless the file is missing, empty, or a writable kubeconfig with one cluster and one user. */
export const checkSaveTarget = (path: string): void => {
  const { clusters, users, text } = readKubeconfigFile(path)
  if (clusters.length > 1 || users.length > 1) throw refuseOtherEntries(path)
  if (clusters.length === 0 && /^\s*#/m.test(text))
    throw refuseFile(path, "isn't a kubeconfig", 'Move it away')
  assertWritable(path)
}

/** Writes a kubeconfig to a file of its own. It replaces only an earlier kubeconfig of the same cluster. */
export const saveKubeconfig = (text: string, path: string): { path: string; context: string } => {
  checkSaveTarget(path)
  const { clusters: added, contexts } = entriesOf(text)
  const [old] = readKubeconfigFile(path).clusters
  const isRebuilt = old?.name === added.name && old.settings['server'] === added.settings['server']
  if (old !== undefined && !isRebuilt && !isSameCluster(old.settings, added.settings))
    throw refuseOtherEntries(path)
  writePrivateFile(path, text)
  return { path: resolve(path), context: contexts.name }
}
