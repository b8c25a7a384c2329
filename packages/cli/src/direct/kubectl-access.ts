// The files behind a kubeconfig with failover, in the folder of its cluster.
import { existsSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import { shellLine } from '@drover/protocol'
import type { Profile } from '../client/profile.ts'
import { urlOf } from '../client/urls.ts'
import { hasServer } from '../kubeconfig/kubeconfig-file.ts'
import { clusterFolderOf, fleetFolderOf, listFolder, readSaved, saveIfChanged } from './known-fleet.ts'
import type { Trust } from './server-link.ts'

const UserSchema = z.object({
  cert: z.string(),
  key: z.string(),
  expiresAt: z.number(),
  /** The command that gets a new certificate. */
  renew: z.string(),
})
export type KubectlUser = z.infer<typeof UserSchema>

const AccessSchema = z.object({
  /** The forwarder's port on 127.0.0.1. */
  port: z.int().min(1).max(65_535),
  ca: z.string(),
  users: z.record(z.string(), UserSchema),
})
export type KubectlAccess = z.infer<typeof AccessSchema>

export const EXEC_API_VERSION = 'client.authentication.k8s.io/v1'
/**
 * Kubernetes clients run the plugin again after this long. The plugin then restarts the forwarder if it has
 * exited.
 */
const LEASE_MS = 30_000

export const readAccess = (folder: string): KubectlAccess | null =>
  readSaved(join(folder, 'access.json'), AccessSchema)

/** Uses the certificate that lasts longest. */
export const trustOf = (access: KubectlAccess | null): Trust | null => {
  const [user] = Object.values(access?.users ?? {}).toSorted((a, b) => b.expiresAt - a.expiresAt)
  return access === null || user === undefined ? null : { ca: access.ca, cert: user.cert, key: user.key }
}

export const execCredentialOf = ({ cert, key }: KubectlUser, now: number): string =>
  JSON.stringify({
    apiVersion: EXEC_API_VERSION,
    kind: 'ExecCredential',
    status: {
      clientCertificateData: cert,
      clientKeyData: key,
      expirationTimestamp: new Date(now + LEASE_MS).toISOString().replace(/\.\d+/, ''),
    },
  })

export const removeLeases = (folder: string): void => {
  for (const name of listFolder(folder))
    if (name.endsWith('.lease')) rmSync(join(folder, name), { force: true })
}

/**
 * Writes a lease file for each user. A lease tells the plugin that this process forwards to a working server,
 * and holds the credential for the plugin to print.
 */
export const writeLeases = (folder: string, { users }: KubectlAccess, now: number): void => {
  const head = `${String(process.pid)} ${String(Math.floor((now + LEASE_MS) / 1000))}`
  for (const [name, user] of Object.entries(users))
    if (user.expiresAt > now)
      saveIfChanged(join(folder, `${name}.lease`), `${head}\n${execCredentialOf(user, now)}\n`)
}

/** The command that runs this program. A release's launcher stays valid when the release is replaced. */
export const ownCommand = (): readonly [string, ...string[]] => {
  const [, program = ''] = process.argv
  const launcher = join(dirname(program), 'drover')
  return existsSync(launcher) ? [launcher] : [process.execPath, program]
}

/**
 * The plugin is a shell script, because starting Node would more than double the time of each kubectl
 * command.
 */
const pluginScript = (command: readonly string[]): string => `#!/bin/sh
# kubectl's credential plugin, written by Drover. It starts the forwarder unless a lease shows that one works.
folder=\${0%/*}
if { read -r pid until && read -r credential; } 2>/dev/null <"$folder/$1.lease" &&
  kill -0 "$pid" 2>/dev/null && [ "$(date +%s)" -lt "$until" ]; then
  printf '%s\\n' "$credential"
  exit
fi
if [ -e ${shellLine(command.slice(-1))} ]; then exec ${shellLine(command)} __credential "$folder" "$1"; fi
exec drover __credential "$folder" "$1"
`

/** Saves the access, and returns the path of the plugin. */
export const saveAccess = (folder: string, access: KubectlAccess, command: readonly string[]): string => {
  const plugin = join(folder, 'credential')
  saveIfChanged(join(folder, 'access.json'), JSON.stringify(access))
  saveIfChanged(plugin, pluginScript(command), 0o700)
  removeLeases(folder)
  return plugin
}

/** True if the kubeconfig already reaches this cluster through its forwarder. */
export const usesFailover = (profile: Profile, cluster: string, path: string | undefined): boolean => {
  const access = readAccess(clusterFolderOf(fleetFolderOf(profile), cluster))
  return access !== null && hasServer(urlOf('127.0.0.1', access.port), path)
}
