// An admin's everyday kubeconfig ends with their token, so this machine renews it whenever it gets a new one.
import { join } from 'node:path'
import * as z from 'zod'
import { tryOr } from '@drover/protocol'
import { asCliError, asProblem, CliError } from '../cli-error.ts'
import {
  clusterFolderOf,
  fleetFolderOf,
  ignoringFileErrors,
  listFolder,
  readSaved,
  saveIfChanged,
} from './known-fleet.ts'
import { ownCommand, readAccess, saveAccess } from './kubectl-access.ts'
import type { Trust } from './server-link.ts'
import type { Io } from '../io.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { renderDocument, setEntry, type Settings } from '../kubeconfig/kubeconfig-document.ts'
import { readKubeconfigFile, withKubeconfigLocks, writePrivateFile } from '../kubeconfig/kubeconfig-file.ts'
import { entriesOf } from '../kubeconfig/merge-kubeconfig.ts'
import { fetchPersonalKubeconfig } from '../kubeconfig/personal-kubeconfig.ts'

const CERT = 'client-certificate-data'
const SAVED_FILE = 'everyday.json'
/** The kubeconfig file, and the certificate as it stands there. */
const SavedSchema = z.object({ path: z.string(), cert: z.string() })
type Saved = z.infer<typeof SavedSchema>

const folderOf = (io: Io, cluster: string): string => clusterFolderOf(fleetFolderOf(io.profile()), cluster)
const decode = (data: unknown): string => Buffer.from(String(data), 'base64').toString()

export const everydayCommand = (cluster: string): string => `drover kubeconfig ${cluster} --merge`

export const adminKubeconfigCommand = (cluster: string): string =>
  `drover kubeconfig ${cluster} --admin-kubeconfig`

/** On a slow host, the controller manager signs certificates only a while after the API is up. */
const SIGNER_RETRIES = 2
const SIGNER_WAIT_MS = 2000

export type EverydayKubeconfig = Awaited<ReturnType<typeof fetchPersonalKubeconfig>>

export const fetchEverydayKubeconfig = async (
  io: Io,
  cluster: string,
  server?: string,
): Promise<EverydayKubeconfig> => {
  for (let retries = 0; ; retries += 1) {
    const fetched = await fetchPersonalKubeconfig(io, cluster, {
      role: 'admin',
      everyday: true,
      server,
    }).catch(asProblem)
    if (!(fetched instanceof CliError)) return fetched
    if (fetched.code !== 'kubeconfig.unavailable' || retries === SIGNER_RETRIES) throw fetched
    await io.sleep(SIGNER_WAIT_MS)
  }
}

/** Returns a rejection handler that offers the admin kubeconfig if no server can issue a revocable one. */
export const offerAdminKubeconfig =
  (command: string) =>
  (error: unknown): never => {
    const { exitCode, message, remedy, code } = asProblem(error)
    if (code !== 'kubeconfig.unavailable' && code !== 'kubeconfig.denied') throw error
    const offer = `In an emergency, get the admin kubeconfig, which can't be revoked: ${command}`
    throw new CliError(exitCode, message, { remedy: `${remedy}\n${offer}`.trim(), code })
  }

/** Notes where an everyday kubeconfig was merged. */
export const rememberEverydayKubeconfig = (
  io: Io,
  cluster: string,
  { text, path }: { readonly text: string; readonly path: string },
): void => {
  const saved: Saved = { path, cert: String(entriesOf(text).users.settings[CERT]) }
  ignoringFileErrors(() => saveIfChanged(join(folderOf(io, cluster), SAVED_FILE), JSON.stringify(saved)))
}

/** Returns the credentials of the cluster's everyday kubeconfig, or null if it is gone. */
export const readEverydayTrust = (folder: string): Trust | null => {
  const saved = readSaved(join(folder, SAVED_FILE), SavedSchema)
  const file = saved && tryOr(() => readKubeconfigFile(saved.path), null)
  if (saved === null || file === null) return null
  const user = file.users.find(({ settings }) => settings[CERT] === saved.cert)
  const context = file.contexts.find(({ settings }) => settings['user'] === user?.name)
  const cluster = file.clusters.find(({ name }) => name === context?.settings['cluster'])
  const ca = cluster?.settings['certificate-authority-data']
  if (user === undefined || ca === undefined) return null
  return { ca: decode(ca), cert: decode(saved.cert), key: decode(user.settings['client-key-data']) }
}

const isInUse = (folder: string, { path, cert }: Saved): boolean =>
  readKubeconfigFile(path).users.some(({ settings }) => settings[CERT] === cert) ||
  Object.values(readAccess(folder)?.users ?? {}).some((user) => user.cert === decode(cert))

const replaceInFile = ({ path, cert }: Saved, settings: Settings): void =>
  withKubeconfigLocks([path], () => {
    const document = readKubeconfigFile(path)
    const users = document.users.filter((user) => user.settings[CERT] === cert)
    for (const { name } of users) setEntry(document, 'users', { name, settings })
    if (users.length > 0) writePrivateFile(path, renderDocument(document))
  })

const replaceInPlugin = (
  folder: string,
  { cert }: Saved,
  renewed: { cert: string; key: string; expiresAt: number },
): void => {
  const access = readAccess(folder)
  if (access === null) return
  const users = Object.entries(access.users).map(
    ([name, user]) => [name, user.cert === decode(cert) ? { ...user, ...renewed } : user] as const,
  )
  saveAccess(folder, { ...access, users: Object.fromEntries(users) }, ownCommand())
}

/** Replaces only the credentials, so that addresses, namespaces and the current context stay. */
const renew = async (io: Io, cluster: string): Promise<void> => {
  const folder = folderOf(io, cluster)
  const saved = readSaved(join(folder, SAVED_FILE), SavedSchema)
  if (saved === null || !isInUse(folder, saved)) return
  const { text, details } = await fetchEverydayKubeconfig(io, cluster)
  const { settings } = entriesOf(text).users
  replaceInFile(saved, settings)
  replaceInPlugin(folder, saved, {
    cert: decode(settings[CERT]),
    key: decode(settings['client-key-data']),
    expiresAt: details.expiresAt,
  })
  rememberEverydayKubeconfig(io, cluster, { text, path: saved.path })
  io.err(`Renewed your kubeconfig for ${cluster}.\n`)
}

/** Renews this machine's everyday kubeconfigs with the profile's token. A failure is only reported. */
export const renewEverydayKubeconfigs = async (io: Io): Promise<void> => {
  for (const cluster of listFolder(join(fleetFolderOf(io.profile()), 'clusters')))
    await renew(io, cluster).catch((error: unknown) => {
      const { code, message } = asCliError(error)
      if (code === 'resource.unknown') return
      io.err(
        sanitizeText(
          `Your kubeconfig for ${cluster} ends with your old token, and wasn't renewed: ${message}\nTo renew it later: ${everydayCommand(cluster)}\n`,
        ),
      )
    })
}
