import { dirname, normalize } from 'node:path'
import { K3S_LAYOUT, k3sUnitFileOf, k3sUnitOf, type Role } from '@drover/protocol'
import { yamlTopKeys } from '../../core/k3s/settings/config-file.ts'
import { isConfigDropIn } from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'

type Host = Pick<HostReader, 'files'>

/** Matches a token in a command line or environment, but not the path of a token file. */
const TOKEN_PATTERN = /--(?:agent-)?token\b(?!-)|(?:^|[\s'"])-t(?=[\s'"=])|K3S_(?:AGENT_)?TOKEN=['"]?[^\s'"]/m

const hasToken = (path: string, text: string): boolean =>
  /\.ya?ml$/.test(path)
    ? yamlTopKeys(text).some((key) => key === 'token' || key === 'agent-token')
    : TOKEN_PATTERN.test(text)

/** True if other users have a permission on a path, and can traverse all folders above it. */
const isOpenToAll = async (host: Host, path: AbsolutePath, bit: number): Promise<boolean> =>
  path === '/' ||
  ((((await host.files.stat(path))?.mode ?? 0) & bit) !== 0 &&
    isOpenToAll(host, absolutePath(dirname(path)), 0o001))

const filesIn = async (host: Host, folder: string): Promise<readonly string[]> =>
  ((await host.files.list(absolutePath(folder))) ?? []).toSorted().map((name) => `${folder}/${name}`)

const listSettingsFiles = async (host: Host, role: Role): Promise<readonly string[]> => [
  k3sUnitFileOf(role),
  `${k3sUnitFileOf(role)}.env`,
  `/etc/default/${k3sUnitOf(role)}`,
  `/etc/sysconfig/${k3sUnitOf(role)}`,
  ...(await filesIn(host, `${k3sUnitFileOf(role)}.d`)),
  K3S_LAYOUT.configFile,
  ...(await filesIn(host, K3S_LAYOUT.dropIns)).filter(isConfigDropIn),
]

/**
 * Returns the real paths of the world-readable files that contain a k3s token: the unit, its drop-ins, the
 * environment and config files, and the token files that k3s's `flags` name.
 */
export const findExposedTokens = async (
  host: Host,
  role: Role,
  flags: Readonly<Record<string, readonly string[]>>,
): Promise<AbsolutePath[]> => {
  const named = ['token-file', 'agent-token-file'].flatMap((name) => flags[name] ?? [])
  const tokenFiles = named.filter((path) => path.startsWith('/')).map((path) => normalize(path))
  const exposed = new Set<AbsolutePath>()
  for (const path of [...(await listSettingsFiles(host, role)), ...tokenFiles]) {
    const real = await host.files.realPath(absolutePath(path))
    if (real === null || (await host.files.stat(real))?.kind !== 'file') continue
    const isToken = tokenFiles.includes(path) || hasToken(path, (await host.files.text(real)) ?? '')
    if (isToken && (await isOpenToAll(host, real, 0o004))) exposed.add(real)
  }
  return [...exposed]
}
