// The bucket or folder that a site is restored from.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { shellLine, shellQuote } from '@drover/protocol'
import { targetKindOf } from '@drover/protocol/backups'
import { formatPublicKey, type VerifyKey } from '@drover/protocol/node'
import type { RouteResponse } from '@drover/protocol/routes'
import { CliError } from '../cli-error.ts'
import { newTargetOf } from '../input/target-options.ts'
import type { Io } from '../io.ts'
import type { ProcessResult } from '../ssh/spawn-process.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { outputExcerpt, type Session } from '../up/session.ts'
import type { SiteOptions } from './options.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

export type BackupSource = Awaited<ReturnType<typeof newTargetOf>>

/** Where a folder from the user's machine is put on the first host. */
export const UPLOADED_FOLDER = '/var/lib/drover-site-backups'
/** The coordinator takes up a target's new settings within this time. */
const RETRY_DELAY_MS = 5000
const SERVICE_DROP_INS = '/etc/systemd/system/drover-coordinator.service.d'

export const readBackupSource = (io: Io, options: SiteOptions): Promise<BackupSource> => {
  const url = options.from.startsWith('s3://') ? options.from.replace(/\/$/, '') : resolve(options.from)
  return newTargetOf(io, { name: 'restored-from', url }, options)
}

/** Throws unless a script has succeeded. */
export const requireSuccess = ({ commandLine }: Session, what: string, result: ProcessResult): void => {
  if (result.code !== 0)
    throw new CliError(1, `${what}:${outputExcerpt(result)}`, {
      remedy: `When the cause is fixed, run: ${commandLine}`,
    })
}

const uploadFolder = async (session: Session, host: SshHost, folder: string): Promise<void> => {
  if (!existsSync(folder))
    throw new CliError(2, `there is no folder ${folder}, on ${host.label} or on this machine`, {
      remedy: '--from takes s3://BUCKET/PREFIX, or the folder of a backup target.',
    })
  session.progress.stage(`Sending ${folder} to ${host.label}`)
  const script = `mkdir -p -m 700 ${UPLOADED_FOLDER} && cd ${UPLOADED_FOLDER} && tar -xof - && touch .drover-target && chown -R drover: .`
  let sent = Promise.resolve<unknown[]>([0])
  const result = await host.root.run(script, ({ child }) => {
    // The variable keeps the tar of macOS from adding files for extended attributes.
    const env = { ...process.env, COPYFILE_DISABLE: '1' }
    const tar = spawn('tar', ['-cf', '-', '-C', folder, '.'], { env, stdio: ['ignore', 'pipe', 'inherit'] })
    sent = once(tar, 'close')
    tar.stdout.pipe(child.stdin).on('close', () => tar.stdout.destroy())
  })
  const [code] = await sent
  requireSuccess(
    session,
    `${folder} can't be sent to ${host.label}`,
    code === 0 ? result : { ...result, code: 1 },
  )
}

/** Returns the source as the host reaches it. A folder that only this machine has is sent there. */
export const provideSource = async (
  session: Session,
  host: SshHost,
  source: BackupSource,
): Promise<BackupSource> => {
  if (targetKindOf(source.url) === 's3') return source
  const isOnHost = (await host.root.run(`test -d ${shellQuote(source.url)}`)).code === 0
  if (!isOnHost) await uploadFolder(session, host, source.url)
  const url = isOnHost ? source.url : UPLOADED_FOLDER
  const dropIn = `[Service]\nReadWritePaths=${JSON.stringify(`-${url}`).replaceAll('%', '%%')}\n`
  const script = `mkdir -p ${SERVICE_DROP_INS} && printf %s ${shellQuote(dropIn)} >${SERVICE_DROP_INS}/restored-from.conf && systemctl daemon-reload`
  requireSuccess(session, `${host.label} can't let the coordinator use ${url}`, await host.root.run(script))
  return { ...source, url }
}

/** The credentials are in the script, which travels on standard input, and so in no file or argument. */
export const downloadScript = (source: BackupSource, keys: readonly VerifyKey[]): string => {
  const { url: from, endpoint, region, addressing, ca, credentials } = source
  const coordinatorKey = keys.map(({ publicKey }) => formatPublicKey(publicKey)).join(' ')
  const given = {
    from,
    endpoint,
    region,
    addressing,
    'ca-file': ca && '/dev/stdin',
    'coordinator-key': coordinatorKey,
  }
  const options = Object.entries(given).flatMap(([name, value]) => (value ? [`--${name}`, value] : []))
  const variables = Object.entries({
    AWS_ACCESS_KEY_ID: credentials?.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials?.secretAccessKey,
    AWS_SESSION_TOKEN: credentials?.sessionToken,
  }).flatMap(([name, value]) => (value ? `export ${name}=${shellQuote(value)}\n` : []))
  const command = shellLine(['drover-coordinator', 'restore', '--download', ...options])
  return `${variables.join('')}printf %s ${shellQuote(ca ?? '')} | ${command}`
}

/** Throws if the restored coordinator has found a newer one, because it then fetches nothing any more. */
export const readRecovery = async (io: Io): Promise<RouteResponse<'recovery.read'>> => {
  const recovery = await io.client().call('recovery.read')
  if ((recovery.superseded ?? null) === null) return recovery
  throw new CliError(3, 'these backups are out of date: another coordinator has taken the site over since', {
    remedy: 'No backup was changed. Reinstall the first host, and give --from a target of that coordinator.',
  })
}

/**
 * Makes the restored coordinator read from the source, whose address or key may have changed since the
 * backup.
 */
export const connectSource = async ({ progress }: Session, io: Io, source: BackupSource): Promise<void> => {
  const { name: _name, url, ...settings } = source
  const read = async () => (await io.client().call('target.list')).find((target) => target.url === url)
  progress.stage(`Reading the backups in ${url}`)
  const known = await read()
  if (known === undefined) await io.client().call('target.add', { body: source })
  let isUpdated = targetKindOf(url) !== 's3'
  const poll = async (): Promise<Pending | undefined> => {
    await readRecovery(io)
    const { name = '', checkedAt = null, error = null } = (await read()) ?? {}
    if (checkedAt !== null) return undefined
    if (error === null) return new Pending()
    if (isUpdated)
      throw new CliError(1, `the coordinator can't read ${url}: ${error}`, {
        remedy: 'Fix that, and run the command again.',
      })
    await io.client().call('target.update', { params: { name }, body: settings })
    isUpdated = true
    await io.sleep(RETRY_DELAY_MS)
    return new Pending()
  }
  await waitFor(io, { what: `the backups in ${url}`, intervalMs: 500, hasDisplay: true, poll })
}
