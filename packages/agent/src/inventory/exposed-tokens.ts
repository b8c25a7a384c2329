import { readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { yamlTopKeys } from '../core/parse/yaml-keys.ts'
import { readText } from './read-text.ts'
import { isConfigDropIn } from '../core/k3s/settings/startup.ts'

/** Lists k3s's config files in the order that it reads them. Some may not exist. */
const listK3sConfigFiles = async (folder: string): Promise<readonly string[]> => {
  const dropIns = join(folder, 'config.yaml.d')
  const names = await readdir(dropIns).catch((): string[] => [])
  return [
    join(folder, 'config.yaml'),
    ...names
      .filter(isConfigDropIn)
      .toSorted()
      .map((name) => join(dropIns, name)),
  ]
}

/** Matches a token in a command line or environment, but not the path of a token file. */
const TOKEN_PATTERN = /--(?:agent-)?token\b(?!-)|(?:^|[\s'"])-t(?=[\s'"=])|K3S_(?:AGENT_)?TOKEN=['"]?[^\s'"]/m

const hasToken = (path: string, text: string): boolean =>
  /\.ya?ml$/.test(path)
    ? yamlTopKeys(text).some((key) => key === 'token' || key === 'agent-token')
    : TOKEN_PATTERN.test(text)

const hasModeBit = async (path: string, bit: number): Promise<boolean> => {
  const found = await stat(path).catch(() => null)
  return found !== null && (found.mode & bit) !== 0
}

/** Returns true if every user can traverse the folders above a path. */
const isWorldTraversable = async (path: string): Promise<boolean> => {
  const folder = dirname(path)
  return (await hasModeBit(folder, 0o001)) && (folder === dirname(folder) || isWorldTraversable(folder))
}

const isWorldReadable = async (path: string): Promise<boolean> =>
  (await hasModeBit(path, 0o004)) && (await isWorldTraversable(path))

const filesIn = async (folder: string): Promise<readonly string[]> =>
  (await readdir(folder).catch((): string[] => [])).toSorted().map((name) => join(folder, name))

/**
 * Finds world-readable files that contain a k3s token among the k3s unit, its drop-ins, and its environment
 * and config files.
 */
export const findExposedTokens = async (locations: {
  readonly unit: string
  readonly settings: string
  readonly environment: string
}): Promise<string[]> => {
  const { unit, settings, environment } = locations
  const paths = [
    unit,
    `${unit}.env`,
    environment,
    ...(await filesIn(`${unit}.d`)),
    ...(await listK3sConfigFiles(settings)),
  ]
  const exposed = await Promise.all(
    paths.map(async (path) => hasToken(path, (await readText(path)) ?? '') && (await isWorldReadable(path))),
  )
  return paths.filter((_, at) => exposed[at]).slice(0, 8)
}
