import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { shellLine } from '@drover/protocol'
import * as z from 'zod'
import { formatSize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { ProcessResult } from '../ssh/spawn-process.ts'
import type { SshHost } from './check-hosts.ts'
import { HOST_LOCK, outputExcerpt, type Session } from './session.ts'
import { addressOf } from '../client/urls.ts'
import { COORDINATOR_PORT } from './options.ts'
import { listReleaseFiles, packRelease } from './pack-release.ts'

/**
 * The release that this CLI belongs to. Its files exclude Node, which a host extracts from a Drover agent
 * archive.
 */
export type Release = {
  readonly folder: string
  readonly version: string
  readonly files: readonly string[]
  readonly bytes: number
  readonly arches: readonly string[]
}

const BundlesSchema = z.array(z.object({ arch: z.string() }))
/**
 * The space needed under /opt: the staged and the installed copy, each with Node, plus the installer's
 * reserve.
 */
const optMbFor = ({ bytes }: Release): number => 2 * Math.ceil(bytes / 2 ** 20 + 125) + 100
const VAR_LIB_MB = 500
/** What the coordinator's SQLite binding needs. The Drover agent runs on older systems. */
const COORDINATOR_MIN_GLIBC_MINOR = 34

export const findRelease = (folder = dirname(fileURLToPath(import.meta.url))): Release => {
  const bundles = join(folder, 'assets/agent-bundles.json')
  if (![bundles, join(folder, 'install-coordinator.sh'), join(folder, 'VERSION')].every(existsSync))
    throw new CliError(1, `${folder} has no release of Drover to install on the coordinator's host`, {
      remedy: 'Run the drover command of a complete release archive or package.',
    })
  const files = listReleaseFiles(folder)
  return {
    folder,
    version: readFileSync(join(folder, 'VERSION'), 'utf8').trim(),
    files,
    bytes: files.reduce((sum, name) => sum + statSync(join(folder, name)).size, 0),
    arches: BundlesSchema.parse(JSON.parse(readFileSync(bundles, 'utf8'))).map(({ arch }) => arch),
  }
}

const glibcProblems = ({ label, facts: { glibcMinor } }: SshHost): CliError[] =>
  glibcMinor === null || glibcMinor >= COORDINATOR_MIN_GLIBC_MINOR
    ? []
    : [
        new CliError(1, `${label} has glibc 2.${String(glibcMinor)}, which is too old for the coordinator`, {
          remedy: `Choose a host with glibc 2.${String(COORDINATOR_MIN_GLIBC_MINOR)} or newer, such as Debian 12, Ubuntu 22.04 or RHEL 9: --coordinator HOST`,
        }),
      ]

/** Lists why the release can't be installed on the coordinator's host, or has no agent for a host. */
export const releaseProblems = (release: Release, host: SshHost, hosts: readonly SshHost[]): CliError[] => {
  const room = [
    ['/opt', host.facts.freeMb.opt, optMbFor(release)],
    ['/var/lib', host.facts.freeMb.varLib, VAR_LIB_MB],
  ] as const
  return [
    ...glibcProblems(host),
    ...[...new Set([host, ...hosts])]
      .filter(({ facts }) => !release.arches.includes(facts.arch))
      .map(
        ({ label, facts }) =>
          new CliError(
            1,
            `${label} is an ${facts.arch} machine, and this build of Drover has no agent for it`,
            {
              remedy: 'Use a release for both architectures: npm run package builds one, without --fast.',
            },
          ),
      ),
    ...room
      .filter(([, free, needed]) => free < needed)
      .map(
        ([folder, free, needed]) =>
          new CliError(1, `${host.label} has ${String(free)} MB free under ${folder}`, {
            remedy: `The coordinator needs ${String(needed)} MB. Free some space, or choose another host with --coordinator HOST.`,
          }),
      ),
  ]
}

const initCommand = (advertise: readonly string[]): string => {
  const { port } = addressOf(advertise[0] ?? '')
  const any = advertise.some((url) => url.startsWith('https://[')) ? '[::]' : '0.0.0.0'
  return shellLine([
    'drover-coordinator',
    'init',
    '--no-recovery-key',
    ...advertise.flatMap((url) => ['--advertise', url]),
    ...(port === COORDINATOR_PORT ? [] : ['--listen', `${any}:${String(port)}`]),
  ])
}

/**
 * Unpacks a release into a staging folder. The script runs under the host's lock, so any other staging folder
 * is a leftover of a power cut and can be removed.
 */
export const unpackScript = ({ facts }: SshHost): string => `
rm -rf /opt/.drover-release.*
mkdir -p /opt && work=$(mktemp -d /opt/.drover-release.XXXXXX) || exit
trap 'rm -rf "$work"' EXIT
tar -xof - -C "$work" && [ -s "$work/VERSION" ] || exit
for archive in "$work"/assets/drover-agent-*-${facts.arch}.tar.*; do
  if tar -xof "$archive" -C "$work" node; then break; else rm -f "$work/node"; fi
done
chmod 0755 "$work/node" "$work/install-coordinator.sh" || exit`

/** The output is collected and printed at the end, so that a lost connection doesn't stop a command halfway. */
const installScript = (host: SshHost, advertise: readonly string[]): string => {
  const { hasCoordinator, coordinatorConfig } = host.facts
  const steps = [
    ...(hasCoordinator ? [] : ['sh "$work/install-coordinator.sh" >&2']),
    ...(coordinatorConfig === null
      ? ['systemctl --quiet enable drover-coordinator', initCommand(advertise)]
      : ['drover-coordinator recover']),
    'systemctl start drover-coordinator',
  ]
  const rollBack = hasCoordinator
    ? ':'
    : '[ -n "$had_data" ] || purge=--purge; sh "$work/install-coordinator.sh" --uninstall $purge >/dev/null 2>&1'
  return `${HOST_LOCK}
${hasCoordinator ? '' : unpackScript(host)}
had_data=$(ls -d /var/lib/drover-coordinator 2>/dev/null) purge=''
if output=$({ ${steps.join(' && ')}; } 2>&1 </dev/null 8>&-); then printf '%s\\n' "$output"; exit; fi
${rollBack}
printf '%s\\n' "$output" | grep -v drvp1_ >&2
exit 1`
}

/** Runs a script on a host, with the release as a tar stream on its standard input. */
export const sendRelease = (
  { progress }: Session,
  host: SshHost,
  {
    release,
    stage,
    script,
  }: { readonly release: Release | null; readonly stage: string; readonly script: string },
): Promise<ProcessResult> => {
  let sent = 0
  progress.stage(stage, () =>
    release === null || sent >= release.bytes
      ? ''
      : `${formatSize(sent)} of ${formatSize(release.bytes)} sent`,
  )
  if (release === null) return host.root.run(script)
  const chunks = packRelease(release.folder, release.files)
  return host.root.run(script, ({ child }) => {
    sent = 0
    Readable.from(chunks)
      .on('data', (chunk: Uint8Array) => (sent += chunk.length))
      .pipe(child.stdin)
  })
}

/**
 * Sends the release to a host, and installs, initialises and starts the coordinator, as far as each is
 * missing. Returns the output, which has the login details.
 */
export const installCoordinator = async (
  session: Session,
  host: SshHost,
  { release, advertise }: { readonly release: Release | null; readonly advertise: readonly string[] },
): Promise<string> => {
  const { ifInterrupted, commandLine } = session
  ifInterrupted(
    `${host.label} finishes installing the coordinator if the upload was complete, and otherwise discards it.`,
  )
  const stage = `Installing the coordinator on ${host.label}`
  const result = await sendRelease(session, host, { release, stage, script: installScript(host, advertise) })
  if (result.code === 0) return result.stdout
  const excerpt = outputExcerpt({ ...result, stdout: '' })
  throw new CliError(1, `${host.label}: the coordinator couldn't be installed:${excerpt}`, {
    remedy: `An installation that fails is rolled back. When the cause is fixed, run: ${commandLine}`,
  })
}
