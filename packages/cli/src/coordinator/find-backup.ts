import { HOST_COPY_LAYOUT, shellQuote } from '@drover/protocol'
import { type BackupManifest, BackupManifestSchema } from '@drover/protocol/backups'
import { CliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { tryParseJson } from '../input/parse-pasted-json.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'

/** A host with backups of the coordinator. */
export type BackupHolder = {
  readonly host: SshHost
  /** The version of the coordinator that it can run. Null if its release is missing, incomplete or damaged. */
  readonly version: string | null
  /** Whether that version comes from a deb or rpm package. */
  readonly isPackaged: boolean
}

/** A backup of the coordinator, and the hosts that have it. Its signature is only checked by the restore. */
export type FoundBackup = { readonly manifest: BackupManifest; readonly holders: readonly BackupHolder[] }

/**
 * Prints the coordinator's URL if it answers this host, the version that the host can run, and the manifests
 * of the coordinator's backups. The command of a host that only stores the release has no `--version`.
 */
const surveyScript = (profile: Profile | null): string => String.raw`
url=$(sed -n 's/.*"url":"\([^"]*\)".*/\1/p' /var/lib/drover/coordinator.json 2>/dev/null)
pin=${shellQuote(profile?.pin ?? '')}
if [ -n "$url" ] && curl -fsgk -m 5 -o /dev/null ${'$'}{pin:+--pinnedpubkey "$pin"} "$url/api/v1/health"; then echo "answers $url"; fi
stored_version() (
  drover-coordinator --help >/dev/null && cd ${HOST_COPY_LAYOUT.release} && sha256sum --check --status SHA256SUMS && cat VERSION
)
if version=$({ drover-coordinator --version || stored_version; } 2>/dev/null </dev/null); then echo "version $version"; fi
[ ! -f /usr/lib/drover/PACKAGE ] || echo packaged
for file in ${HOST_COPY_LAYOUT.copies}/*/coordinator/*.manifest; do [ ! -f "$file" ] || head -n 1 "$file"; done`

const valueIn = (lines: readonly string[], name: string): string | null =>
  lines.find((line) => line.startsWith(`${name} `))?.slice(name.length + 1) ?? null

const manifestsIn = (lines: readonly string[]): readonly BackupManifest[] =>
  lines.flatMap((line) => BackupManifestSchema.safeParse(tryParseJson(line)).data ?? [])

/** Returns the newest backup on the hosts. Throws if the coordinator still answers one of them. */
export const findNewestBackup = async (
  { progress }: Pick<Session, 'progress'>,
  hosts: readonly SshHost[],
  profile: Profile | null,
): Promise<FoundBackup> => {
  progress.stage("Looking for the coordinator's backups")
  const surveys = await Promise.all(
    hosts.map(async (host) => ({
      host,
      lines: (await host.root.run(surveyScript(profile))).stdout.split('\n'),
    })),
  )
  for (const { host, lines } of surveys) {
    const url = valueIn(lines, 'answers')
    if (url !== null)
      throw new CliError(3, `the coordinator isn't lost: ${host.label} reaches it at ${url}`, {
        remedy: `Nothing was changed. Check this machine's network to it. If it has moved there: drover recovery connect ${shellQuote(url)}`,
      })
  }
  const [manifest] = surveys
    .flatMap(({ lines }) => manifestsIn(lines))
    .toSorted((a, b) => b.epoch - a.epoch || b.createdAt - a.createdAt)
  if (manifest === undefined)
    throw new CliError(1, 'no host that this machine reaches has a backup of the coordinator', {
      remedy:
        'Nothing was changed. Name other hosts: drover coordinator restore root@HOST\nFor an off-site target, see "The whole site" in docs/guides/disaster-recovery.md',
    })
  const holders = surveys
    .filter(({ lines }) => manifestsIn(lines).some(({ id }) => id === manifest.id))
    .map(({ host, lines }) => ({
      host,
      version: valueIn(lines, 'version'),
      isPackaged: lines.includes('packaged'),
    }))
  return { manifest, holders }
}
