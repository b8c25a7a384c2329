import { HOST_COPY_LAYOUT, shellQuote } from '@drover/protocol'
import { type BackupManifest, BackupManifestSchema } from '@drover/protocol/backups'
import { CliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { tryParseJson } from '../input/parse-pasted-json.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'

/** A backup of the coordinator on a host. Its signature is only checked by the restore. */
export type HostBackup = { readonly host: SshHost; readonly manifest: BackupManifest }

/** Prints the manifests of the coordinator's backups, and its URL if it answers this host. */
const surveyScript = (profile: Profile | null): string => String.raw`
url=$(sed -n 's/.*"url":"\([^"]*\)".*/\1/p' /var/lib/drover/coordinator.json 2>/dev/null)
pin=${shellQuote(profile?.pin ?? '')}
if [ -n "$url" ] && curl -fsgk -m 5 -o /dev/null ${'$'}{pin:+--pinnedpubkey "$pin"} "$url/api/v1/health"; then echo "answers $url"; fi
command -v drover-coordinator >/dev/null || exit 0
for file in ${HOST_COPY_LAYOUT.copies}/*/coordinator/*.manifest; do [ ! -f "$file" ] || head -n 1 "$file"; done`

/** Returns the host with the newest backup. Throws if the coordinator still answers one of the hosts. */
export const findNewestBackup = async (
  { progress }: Session,
  hosts: readonly SshHost[],
  profile: Profile | null,
): Promise<HostBackup> => {
  progress.stage("Looking for the coordinator's backups")
  const surveys = await Promise.all(
    hosts.map(async (host) => ({
      host,
      lines: (await host.root.run(surveyScript(profile))).stdout.split('\n'),
    })),
  )
  for (const { host, lines } of surveys) {
    const url = lines.find((line) => line.startsWith('answers '))?.slice('answers '.length)
    if (url !== undefined)
      throw new CliError(3, `the coordinator isn't lost: ${host.label} reaches it at ${url}`, {
        remedy: `Nothing was changed. Check this machine's network to it. If it has moved there: drover recovery connect ${shellQuote(url)}`,
      })
  }
  const [newest] = surveys
    .flatMap(({ host, lines }) =>
      lines.flatMap((line) => {
        const { data: manifest } = BackupManifestSchema.safeParse(tryParseJson(line))
        return manifest === undefined ? [] : { host, manifest }
      }),
    )
    .toSorted(({ manifest: a }, { manifest: b }) => b.epoch - a.epoch || b.createdAt - a.createdAt)
  if (newest !== undefined) return newest
  throw new CliError(1, 'no host that this machine reaches has a backup of the coordinator', {
    remedy:
      'Nothing was changed. Name other hosts: drover coordinator restore root@HOST\nFor an off-site target, see "The whole site" in docs/guides/disaster-recovery.md',
  })
}
