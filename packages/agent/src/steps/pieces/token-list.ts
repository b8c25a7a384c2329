import { DroverError, type ErrorCode, K3S } from '@drover/protocol'
import { newerFiles } from '../../core/k3s/start-faults.ts'
import { bareToken, withServerToken } from '../../core/k3s/token.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { LoopbackAnswer } from '../../host/loopback.ts'
import { absolutePath } from '../../host/path.ts'
import { AT } from '../../host/read/k3s-marks.ts'

const CRED = `${K3S.data}/server/cred/`
/** k3s rewrites this token list when it starts with changed tokens. The datastore holds a copy. */
const LIST = absolutePath(`${CRED}passwd`)

const MOST_ASKS = 30

/** Reads the server token that this host's k3s is configured with. */
export const ownToken = async (host: HostReader): Promise<string> =>
  bareToken((await host.files.text(AT.serverToken)) ?? '').trim()

/**
 * k3s reads the datastore's current token from its list, but writes the new token there first. If it was
 * interrupted after that, it could never update the datastore, so the list is reset.
 */
const putListBack = async (host: HostWriter, token: string): Promise<void> => {
  const list = await host.files.text(LIST)
  const right = list === null ? null : withServerToken(list, token)
  if (right !== null && right !== list) await host.files.write(LIST, right, 0o600)
}

const ask = async (host: HostWriter, token: string, newToken: string): Promise<LoopbackAnswer | null> => {
  await putListBack(host, token)
  return host.kube.changeShared({ path: '/v1-k3s/token', body: { newToken }, token })
}

/**
 * Makes k3s on this server switch to a server token and save its token list in the datastore. Passing the
 * current token only saves the list.
 */
export const saveToken = async (host: HostWriter, newToken: string): Promise<void> => {
  const token = await ownToken(host)
  let answer = await ask(host, token, newToken)
  for (let asks = 1; answer?.status !== 200 && asks < MOST_ASKS; asks += 1) {
    await host.pause(1000)
    answer = await ask(host, token, newToken)
  }
  if (answer?.status === 200) return
  throw new DroverError('k3s.token', "k3s doesn't save its tokens in the datastore", {
    evidence: answer === null ? 'no answer' : `${String(answer.status)} ${answer.body}`,
  })
}

/**
 * True if k3s changed its token list at its last start. At the next start it would reject the list as newer
 * than the datastore's.
 */
export const isListUnsaved = async (host: HostReader): Promise<boolean> => {
  const [list, started] = await Promise.all([host.files.stat(LIST), host.files.stat(AT.started)])
  return list !== null && started !== null && list.modifiedMs > started.modifiedMs
}

/**
 * Saves a changed token list so that k3s can start again; at its first start k3s does that itself. The start
 * record is then rewritten to be newer than the list.
 */
export const saveList = async (host: HostWriter, isFirst: boolean): Promise<void> => {
  if (!(await isListUnsaved(host))) return
  if (!isFirst) await saveToken(host, await ownToken(host))
  await host.files.write(AT.started, (await host.files.text(AT.started)) ?? '', 0o644)
}

/**
 * The files that k3s rejects as newer than the datastore. Empty if they include anything besides its tokens
 * and keys.
 */
const refusedFiles = (error: unknown): readonly string[] => {
  const code: ErrorCode = 'k3s.newer-files'
  const files = error instanceof DroverError && error.code === code ? newerFiles(error.evidence) : []
  return files.every((file) => file.startsWith(CRED)) ? files : []
}

/** True if k3s failed to start because of credential files that it can reload from the datastore. */
export const mayFollow = (error: unknown): boolean => refusedFiles(error).length > 0

/** Removes the credential files that k3s rejected as newer than the datastore. k3s must be stopped. */
export const followDatastore = async (host: HostWriter, error: unknown): Promise<void> => {
  for (const file of refusedFiles(error)) await host.files.remove(absolutePath(file))
}

/** Deletes the token list, so that k3s loads it from the datastore at its next start. */
export const forgetList = (host: HostWriter): Promise<void> => host.files.remove(LIST)
