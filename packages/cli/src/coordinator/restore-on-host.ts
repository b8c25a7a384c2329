import { readFileSync, statSync } from 'node:fs'
import { shellLine, shellQuote } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { ProcessResult } from '../ssh/spawn-process.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { type Release, sendRelease, unpackScript } from '../up/install-coordinator.ts'
import { HOST_LOCK, outputExcerpt, type Session, withOutputAtEnd } from '../up/session.ts'

const MAX_KEY_BYTES = 65_536

const readKeyText = async ({ progress }: Session, file: string | undefined): Promise<string> => {
  if (file !== undefined && file !== '-') {
    const stats = statSync(file)
    const isReadable = stats.isFIFO() || (stats.isFile() && stats.size <= MAX_KEY_BYTES)
    return isReadable ? decodeText(readFileSync(file)) : ''
  }
  progress.pause()
  return decodeText(
    await progress.io.readSecret("Paste the recovery key (it isn't shown): ").finally(progress.resume),
  )
}

/** Reads the recovery key from a file, the terminal or standard input, and keeps only its keys. */
export const readRecoveryKey = async (session: Session, file: string | undefined): Promise<string> => {
  const text = await readKeyText(session, file)
  const secrets = text.match(/AGE-SECRET-KEY-1[0-9A-Z]*/gi) ?? []
  if (secrets.length > 0) return [...(text.match(/drvk1_[a-z2-7]+/g) ?? []), ...secrets].join(' ')
  throw new CliError(2, "this isn't a recovery key: no line starts with AGE-SECRET-KEY-1", {
    remedy:
      'Nothing was changed. Paste the key that drover up showed, or name its file with --recovery-key-file FILE.',
  })
}

/** The script travels on standard input and printf is the shell's own, so the key is in no file or argument. */
const restoreLine = (key: string, args: readonly string[], program = 'drover-coordinator'): string =>
  `printf '%s\\n' ${shellQuote(key)} | ${program} ${shellLine(['restore', '--key', '-', ...args])}`

/** The line of `restore --list` for a backup that the key opens. JavaScript and grep read it alike. */
const OPENED_BACKUP = '^[(]coordinator[)] .* ago$'

const assertKeyOpens = ({ commandLine }: Session, host: SshHost, result: ProcessResult): void => {
  if (new RegExp(OPENED_BACKUP, 'm').test(result.stdout)) return
  const cause = result.code === 0 ? '' : `:${outputExcerpt(result)}`
  throw new CliError(1, `this recovery key opens no backup on ${host.label}${cause}`, {
    remedy: `Nothing was changed. With the right key, run: ${commandLine}`,
  })
}

/** Throws unless the key opens a backup on the host. Unlike a restore, this installs nothing. */
export const checkRecoveryKey = async (session: Session, host: SshHost, key: string): Promise<void> => {
  session.progress.stage('Checking the recovery key')
  assertKeyOpens(session, host, await host.root.run(restoreLine(key, ['--list'])))
}

const UNPACKED = 'The release is unpacked.'

/** Sends the release to a host that lacks it, and installs it only if the key opens a backup there. */
export const installForRestore = async (
  session: Session,
  host: SshHost,
  { key, release }: { readonly key: string; readonly release: Release },
): Promise<void> => {
  session.ifInterrupted(`Nothing was restored. ${host.label} may finish installing the release.`)
  const script = `${HOST_LOCK}
${unpackScript(host)}
echo ${shellQuote(UNPACKED)}
list=$(${restoreLine(key, ['--list'], '"$work/node" "$work/coordinator.mjs"')}) || exit
printf '%s\\n' "$list" | grep ${shellQuote(OPENED_BACKUP)} || exit 0
${withOutputAtEnd('sh "$work/install-coordinator.sh" --for-restore')}`
  const stage = `Sending Drover ${release.version} to ${host.label}, and checking the recovery key`
  const result = await sendRelease(session, host, { release, stage, script })
  if (result.stdout.includes(UNPACKED)) assertKeyOpens(session, host, result)
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: the release couldn't be installed:${outputExcerpt(result)}`, {
      remedy: `Nothing was restored. When the cause is fixed, run: ${session.commandLine}`,
    })
}

/** Runs the host's own `drover-coordinator restore`, which finishes even if the connection is lost. */
export const restoreOnHost = async (
  { progress, ifInterrupted, commandLine }: Session,
  host: SshHost,
  { key, advertise }: { readonly key: string; readonly advertise: readonly string[] },
): Promise<void> => {
  ifInterrupted(`${host.label} finishes the restore by itself.`)
  progress.stage(`Restoring the coordinator on ${host.label}`)
  const line = restoreLine(key, ['--yes', ...advertise.flatMap((url) => ['--advertise', url])])
  const result = await host.root.run(`${HOST_LOCK}\n${withOutputAtEnd(line)}`)
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: the coordinator couldn't be restored:${outputExcerpt(result)}`, {
      remedy: `When the cause is fixed, run: ${commandLine}`,
    })
}

const K3S_FILES = '/usr/local/bin/k3s /opt/bin/k3s /var/lib/rancher/k3s/agent/images/*'

/** Backups leave out the cache, but the host has the files that its own k3s was installed from. */
export const refillCache = async ({ progress }: Session, io: Io, host: SshHost): Promise<void> => {
  const missing = (await io.client().call('artifact.list')).filter((artifact) => artifact.missing === true)
  if (missing.length === 0) return
  progress.stage(`Filling the cache from the files on ${host.label}`)
  const cases = missing.map(
    ({ sha256, version, arch, kind }) =>
      `${sha256}) ${shellLine(['drover', 'artifacts', 'import', '--version', version, '--arch', arch, '--kind', kind])} "$file" ;;`,
  )
  // The report names whatever is still missing afterwards.
  await host.root.run(`sha256sum ${K3S_FILES} 2>/dev/null | while read -r sum file; do
case $sum in
${cases.join('\n')}
esac </dev/null
done`)
}
