import { Readable } from 'node:stream'
import { type Artifact, DROVER_LAYOUT, shellLine, STATIC_CHARTS_DIR } from '@drover/protocol'
import { asProblem } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'
import { downloadFromHost, queryHost } from './read-from-host.ts'

const INSTALLED_FILES = [
  '/usr/local/bin/k3s',
  '/opt/bin/k3s',
  '/var/lib/rancher/k3s/agent/images/*',
  `${STATIC_CHARTS_DIR}/*`,
  `${DROVER_LAYOUT.state}/restic/restic`,
]
const HASH_INSTALLED_FILES = `sha256sum ${INSTALLED_FILES.join(' ')} 2>/dev/null`

type MissingArtifact = Artifact & { readonly kind: Exclude<Artifact['kind'], 'agent'> }

const listMissing = async (io: Io): Promise<readonly MissingArtifact[]> =>
  (await io.client().call('artifact.list')).filter(
    (artifact): artifact is MissingArtifact => artifact.missing === true && artifact.kind !== 'agent',
  )

/**
 * Imports the files that the coordinator's host has on that host itself, so that they needn't pass through
 * this machine.
 */
const importOnHost = async (host: SshHost, missing: readonly MissingArtifact[]): Promise<void> => {
  const cases = missing.map(
    ({ sha256, version, arch, kind }) =>
      `${sha256}) ${shellLine(['drover', 'artifacts', 'import', '--version', version, '--arch', arch, '--kind', kind])} "$file" ;;`,
  )
  await host.root.run(`${HASH_INSTALLED_FILES} | while read -r sum file; do
case $sum in
${cases.join('\n')}
esac </dev/null
done`)
}

const copyFromHost = async (session: Session, io: Io, host: SshHost): Promise<void> => {
  const missing = await listMissing(io)
  if (missing.length === 0) return
  session.progress.stage(`Looking for the cache's files on ${host.label}`)
  const hashes = await queryHost(session, host, HASH_INSTALLED_FILES)
  for (const { sha256, size, name, kind, version, arch } of missing) {
    const path = new RegExp(`^${sha256} {2}(.+)$`, 'm').exec(hashes)?.[1]
    if (path === undefined) continue
    const download = await downloadFromHost(session, host, { title: name, path, bytes: size, sha256 })
    if ('problem' in download) {
      session.progress.print(`  Skipping the copy on ${host.label}: it ${download.problem}.`)
      continue
    }
    const input = { params: { sha256 }, query: { name, kind, version, arch } }
    await io
      .client()
      .upload('artifact.import', input, { data: Readable.from(download.data), size })
      .catch((error: unknown) => session.progress.print(`  ${name}: ${asProblem(error).message}`))
  }
}

/**
 * Backups leave out the cache, but the hosts have the k3s, images, charts and restic that were installed from
 * it. The recovery report names whatever is still missing afterwards.
 */
export const refillCache = async (
  session: Session,
  io: Io,
  { host, others }: { readonly host: SshHost; readonly others: readonly SshHost[] },
): Promise<void> => {
  const missing = await listMissing(io)
  if (missing.length === 0) return
  session.ifInterrupted('The coordinator is restored. To see what is left to do: drover recovery')
  session.progress.stage(`Filling the cache from the files on ${host.label}`)
  await importOnHost(host, missing)
  for (const other of others) await copyFromHost(session, io, other)
}
