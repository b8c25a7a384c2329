import { isDeepStrictEqual } from 'node:util'
import { CliError } from '../cli-error.ts'
import { chooseEntries, type NewEntries } from './choose-entries.ts'
import {
  type KubeconfigDocument,
  parseKubeconfig,
  renderDocument,
  type Section,
  setEntry,
  setField,
} from './kubeconfig-document.ts'
import {
  findKubeconfigFiles,
  assertWritable,
  readKubeconfigFile,
  refuseFile,
  withKubeconfigLocks,
  writePrivateFile,
} from './kubeconfig-file.ts'

export type MergeOptions = {
  /** The file to merge into. By default, the files of $KUBECONFIG, or ~/.kube/config. */
  readonly path?: string
  /** Whether the context becomes the current one. True by default. */
  readonly useContext?: boolean
}

type KubeconfigFile = { readonly path: string; readonly document: KubeconfigDocument }

const SECTION_NAMES: readonly Section[] = ['clusters', 'users', 'contexts']

/** Returns the only cluster, user and context of a kubeconfig that Drover made. */
export const entriesOf = (text: string): NewEntries => {
  const parsed = parseKubeconfig(text)
  const [clusters, users, contexts] = 'problem' in parsed ? [] : SECTION_NAMES.map((name) => parsed[name][0])
  if (clusters === undefined || users === undefined || contexts === undefined)
    throw new CliError(1, "the server's kubeconfig is incomplete", {
      remedy: 'See the cluster with drover status, then try again.',
    })
  return { clusters, users, contexts }
}

const otherEntries = (document: KubeconfigDocument, entries: NewEntries): unknown =>
  SECTION_NAMES.map((section) => document[section].filter(({ name }) => name !== entries[section].name))

/**
 * Renders an edited file, and throws if the edit has changed other entries. That can happen when entries
 * share settings through YAML anchors.
 */
const renderChecked = ({ path, document }: KubeconfigFile, entries: NewEntries): string => {
  try {
    const text = renderDocument(document)
    const after = parseKubeconfig(text)
    if ('yaml' in after && isDeepStrictEqual(otherEntries(after, entries), otherEntries(document, entries)))
      return text
  } catch {
    // The edit removed an anchor that is still in use.
  }
  throw refuseFile(path, 'shares settings between entries through YAML anchors', 'Remove the anchors')
}

/** Throws what `mergeKubeconfig` would throw for a broken or read-only file, without changing anything. */
export const checkMergeTarget = (path?: string): void => {
  const { paths, main } = findKubeconfigFiles(path)
  for (const one of paths) readKubeconfigFile(one)
  assertWritable(main)
}

/**
 * Merges a kubeconfig that Drover made into the user's own. As in kubectl, an existing entry is updated in
 * the first file that has it. Returns the context's file and name, which has a suffix if another cluster uses
 * the default name.
 */
export const mergeKubeconfig = (
  text: string,
  options: MergeOptions = {},
): { path: string; context: string } => {
  const added = entriesOf(text)
  const { paths, main: mainPath } = findKubeconfigFiles(options.path)
  return withKubeconfigLocks(paths, () => {
    const main = { path: mainPath, document: readKubeconfigFile(mainPath) }
    const files = [main, ...paths.slice(1).map((path) => ({ path, document: readKubeconfigFile(path) }))]
    const all = (section: Section) => files.flatMap(({ document }) => document[section])
    const entries = chooseEntries(
      { clusters: all('clusters'), users: all('users'), contexts: all('contexts') },
      added,
    )
    const fileOf = (section: Section): KubeconfigFile =>
      files.find(({ document }) => document[section].some(({ name }) => name === entries[section].name)) ??
      main
    const changed = new Set(SECTION_NAMES.map(fileOf))
    for (const section of SECTION_NAMES) setEntry(fileOf(section).document, section, entries[section])
    if (options.useContext !== false || files.every(({ document }) => document.currentContext === '')) {
      setField(main.document, 'current-context', entries.contexts.name)
      changed.add(main)
    }
    const rendered = [...changed].map((file) => ({ path: file.path, text: renderChecked(file, entries) }))
    for (const file of rendered) assertWritable(file.path)
    for (const file of rendered) writePrivateFile(file.path, file.text)
    return { path: fileOf('contexts').path, context: entries.contexts.name }
  })
}
