import { DroverError, type ErrorCode, K3S_LAYOUT, type Role } from '@drover/protocol'
import { serverTokenFingerprint } from '@drover/protocol/node'
import { parseFilesNewerThanDatastore } from '../../core/k3s/start-faults.ts'
import { toSecureToken, toShortToken, withServerToken } from '../../core/k3s/install/token.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { LoopbackResponse } from '../../host/loopback.ts'
import { absolutePath } from '../../host/path.ts'
import { HOST_PATHS, readCredentialsMarker } from '../../host/read/k3s-markers.ts'
import { poll } from '../../host/poll.ts'
import { tokenFiles } from '../../host/read/tokens.ts'
import { currentTokenFingerprint } from '../../host/read/snapshots.ts'

const CRED_DIR = `${K3S_LAYOUT.data}/server/cred/`
/** k3s rewrites this token list when it starts with changed tokens. The datastore holds a copy. */
const TOKEN_LIST_FILE = absolutePath(`${CRED_DIR}passwd`)

const MAX_ATTEMPTS = 30

/** Reads the server token that this host's k3s is configured with. */
export const readServerToken = async (host: HostReader): Promise<string> =>
  toShortToken((await host.files.text(HOST_PATHS.serverToken)) ?? '').trim()

/**
 * Writes this server token into k3s's token list (cred/passwd), so that an interrupted token change can be
 * retried. k3s reads the old token from that list, but overwrites it before it updates the datastore.
 */
const resetListToToken = async (host: HostWriter, token: string): Promise<void> => {
  const list = await host.files.text(TOKEN_LIST_FILE)
  const corrected = list === null ? null : withServerToken(list, token)
  if (corrected !== null && corrected !== list) await host.files.write(TOKEN_LIST_FILE, corrected, 0o600)
}

const requestTokenChange = async (
  host: HostWriter,
  token: string,
  newToken: string,
): Promise<LoopbackResponse | null> => {
  await resetListToToken(host, token)
  return host.kube.changeShared({ path: '/v1-k3s/token', body: { newToken }, token })
}

/**
 * Makes k3s on this server switch to a server token and save its token list in the datastore. Passing the
 * current token only saves the list.
 */
export const saveServerToken = async (host: HostWriter, newToken: string): Promise<void> => {
  const token = await readServerToken(host)
  const response = await poll(
    host,
    { intervalMs: 1000, retries: MAX_ATTEMPTS - 1, until: (last) => last?.status === 200 },
    () => requestTokenChange(host, token, newToken),
  )
  if (response?.status === 200) return
  throw new DroverError('k3s.token', "k3s doesn't save its tokens in the datastore", {
    evidence: describeSupervisorResponse(response),
  })
}

/**
 * True if k3s changed its token list at its last start. At the next start it would reject the list as newer
 * than the datastore's.
 */
export const isTokenListUnsaved = async (host: HostReader): Promise<boolean> => {
  const [list, started] = await Promise.all([
    host.files.stat(TOKEN_LIST_FILE),
    host.files.stat(HOST_PATHS.started),
  ])
  return list !== null && started !== null && list.modifiedMs > started.modifiedMs
}

/**
 * Saves a changed token list (cred/passwd) to the datastore, or k3s would reject it at its next start. On its
 * first start k3s does that itself. Then touches Drover's record of that start: the list counts as saved once
 * the record is newer.
 */
export const saveTokenList = async (host: HostWriter, isFirst: boolean): Promise<void> => {
  if (!(await isTokenListUnsaved(host))) return
  if (!isFirst) await saveServerToken(host, await readServerToken(host))
  await host.files.write(HOST_PATHS.started, (await host.files.text(HOST_PATHS.started)) ?? '', 0o644)
}

/**
 * The credential files that k3s rejected as newer than the datastore. Empty if it also rejected a file
 * outside its cred directory.
 */
const refusedFiles = (error: unknown): readonly string[] => {
  const code: ErrorCode = 'k3s.newer-files'
  const files =
    error instanceof DroverError && error.code === code ? parseFilesNewerThanDatastore(error.evidence) : []
  return files.every((file) => file.startsWith(CRED_DIR)) ? files : []
}

/** True if k3s failed to start because of credential files that it can reload from the datastore. */
export const isCredFilesRejectedError = (error: unknown): boolean => refusedFiles(error).length > 0

/** Removes the credential files that k3s rejected as newer than the datastore. k3s must be stopped. */
export const removeRejectedCredFiles = async (host: HostWriter, error: unknown): Promise<void> => {
  for (const file of refusedFiles(error)) await host.files.remove(absolutePath(file))
}

/** Deletes the token list, so that k3s loads it from the datastore at its next start. */
export const removeTokenList = (host: HostWriter): Promise<void> => host.files.remove(TOKEN_LIST_FILE)

export const describeSupervisorResponse = (response: LoopbackResponse | null): string =>
  response === null ? 'no answer' : `${String(response.status)} ${response.body}`

/** Sets or removes the CA hash in a role's token files. The credentials stay the same, and nothing restarts. */
export const pinTokens = async (host: HostWriter, role: Role, ca: string | null): Promise<void> => {
  for (const { path, user } of tokenFiles(role)) {
    const text = await host.files.text(path)
    const wanted = text === null ? null : toSecureToken(text, user, ca)
    if (wanted !== null && wanted !== text) await host.files.write(path, wanted, 0o600)
  }
}

/**
 * Returns the fingerprints of all tokens that this server has used other than `next`, the one it is switching
 * to. They are kept because its older snapshots refer to them.
 */
export const earlierTokenFingerprints = async (
  host: HostReader,
  next: string,
): Promise<readonly string[]> => {
  const { earlier } = await readCredentialsMarker(host)
  const present = await currentTokenFingerprint(host)
  return [...new Set([...earlier, ...(present === '' ? [] : [present])])].filter(
    (fingerprint) => fingerprint !== serverTokenFingerprint(next),
  )
}
