import { accessSync, constants, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { CliError, fileErrorText } from '../cli-error.ts'
import { type KubeconfigDocument, parseKubeconfig } from './kubeconfig-document.ts'
import { readTextFile } from '../input/read-text.ts'
import { followLinks, replaceFile } from '../replace-file.ts'

const MAX_BYTES = 32 * 1024 * 1024
const LOCK_ATTEMPTS = 20
const LOCK_RETRY_MS = 25

const OTHER_FILE = 'choose another file with drover kubeconfig CLUSTER --to FILE'

export const refuseFile = (path: string, problem: string, fix: string): CliError =>
  new CliError(1, `${path} ${problem}; nothing was written`, { remedy: `${fix}, or ${OTHER_FILE}` })

const withFileErrors = <T>(path: string, verb: 'read' | 'written', work: () => T): T => {
  try {
    return work()
  } catch (error) {
    if (error instanceof CliError) throw error
    throw refuseFile(path, `can't be ${verb} (${fileErrorText(error)})`, 'Check the file and its folder')
  }
}

/** Reads a kubeconfig. A missing file counts as empty, and anything that isn't a kubeconfig is an error. */
export const readKubeconfigFile = (path: string): KubeconfigDocument =>
  withFileErrors(path, 'read', () => {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats?.isFile() === false) throw refuseFile(path, "isn't a regular file", 'Move it away')
    const parsed =
      (stats?.size ?? 0) > MAX_BYTES
        ? { problem: 'too large' }
        : parseKubeconfig(stats === undefined ? '' : readTextFile(path))
    if ('problem' in parsed)
      throw refuseFile(path, `isn't a valid kubeconfig (${parsed.problem})`, 'Repair it or move it away')
    return parsed
  })

const nearestFolder = (path: string): string =>
  existsSync(dirname(path)) ? dirname(path) : nearestFolder(dirname(path))

/** Throws if the file or its folder is read-only. It checks the mode too, because root may write to any file. */
export const assertWritable = (path: string): void => {
  withFileErrors(path, 'written', () => {
    const target = followLinks(path)
    for (const one of [target, nearestFolder(target)].filter((candidate) => existsSync(candidate))) {
      if ((statSync(one).mode & 0o200) === 0)
        throw refuseFile(one, 'is read-only', 'Make it writable with chmod u+w')
      accessSync(one, constants.W_OK)
    }
  })
}

/** Replaces a file atomically, with mode 0600. */
export const writePrivateFile = (path: string, text: string): void => {
  withFileErrors(path, 'written', () => {
    mkdirSync(dirname(followLinks(path)), { recursive: true, mode: 0o700 })
    replaceFile(path, text, 0o600)
  })
}

/** Creates kubectl's lock file. Returns null where none can be created, because nobody can write there either. */
const takeLock = (path: string): string | null => {
  const lock = `${path}.lock`
  for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt += 1) {
    try {
      writeFileSync(lock, '', { mode: 0o600, flag: 'wx' })
      return lock
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') return null
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOCK_RETRY_MS)
    }
  }
  throw refuseFile(path, 'is locked by another program', `If no kubectl is running, delete ${lock}`)
}

/** Runs `work` while holding the `FILE.lock` of each file, taken in kubectl's order. */
export const withKubeconfigLocks = <T>(paths: readonly string[], work: () => T): T => {
  const held: (string | null)[] = []
  try {
    for (const path of paths.toSorted()) held.push(takeLock(path))
    return work()
  } finally {
    for (const lock of held) if (lock !== null) rmSync(lock, { force: true })
  }
}

/** The files that kubectl reads, and the one that gets new entries: the first that exists, or else the last. */
export const findKubeconfigFiles = (path: string | undefined): { paths: readonly string[]; main: string } => {
  const listed = path === undefined ? (process.env['KUBECONFIG'] ?? '').split(delimiter) : [path]
  const paths = [...new Set(listed.filter((one) => one !== '').map((one) => resolve(one)))]
  const main = paths.find((one) => existsSync(one)) ?? paths.at(-1) ?? join(homedir(), '.kube', 'config')
  return { paths: [main, ...paths.filter((one) => one !== main && existsSync(one))], main }
}

/** True if the files that `mergeKubeconfig` would use have a cluster at this address. */
export const hasServer = (url: string, path?: string): boolean =>
  findKubeconfigFiles(path).paths.some((one) =>
    readKubeconfigFile(one).clusters.some(({ settings }) => settings['server'] === url),
  )
