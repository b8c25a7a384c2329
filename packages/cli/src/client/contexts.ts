import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { userInfo } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { epochPath, writePrivate } from './profile-file.ts'

/**
 * A named login at one coordinator, stored as a profile file.
 *
 * The first one is the plain file `profile.json`. Once there are more, each is `profile.contexts/NAME.json`,
 * and `profile.json` is a symbolic link to the current one. Older CLIs read through that link. When they
 * write, they replace it with a plain file, which is then one more context.
 */
export type Context = { readonly name: string; readonly path: string; readonly isCurrent: boolean }

export const isContextName = (text: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/.test(text)

/** Returns an environment variable, or null if it is unset or empty. */
export const envValue = (variable: string): string | null => process.env[variable] || null

/**
 * Returns $HOME, or the home directory from passwd if $HOME is unset or doesn't exist (as under cron, systemd
 * and `su`).
 */
const homeDir = (): string => {
  const fromEnv = envValue('HOME')
  if (fromEnv !== null && existsSync(fromEnv)) return fromEnv
  try {
    return userInfo().homedir
  } catch {
    return fromEnv ?? '/nonexistent' // The user has no passwd entry, which is common in containers.
  }
}

/** Returns $DROVER_PROFILE, or ~/.config/drover/profile.json. */
export const mainProfilePath = (): string =>
  envValue('DROVER_PROFILE') ??
  join(envValue('XDG_CONFIG_HOME') ?? join(homeDir(), '.config'), 'drover', 'profile.json')

const contextsFolder = (main = mainProfilePath()): string => `${main.replace(/\.json$/, '')}.contexts`

export const contextPath = (name: string, main?: string): string => join(contextsFolder(main), `${name}.json`)

/** Returns `base`, or `base-2` and so on if that is taken. */
export const unusedName = (base: string, taken: readonly string[]): string => {
  for (let count = 1; ; count += 1) {
    const name = count === 1 ? base : `${base}-${String(count)}`
    if (!taken.includes(name)) return name
  }
}

const savedNames = (main: string): readonly string[] =>
  (existsSync(contextsFolder(main)) ? readdirSync(contextsFolder(main)) : [])
    .filter((file) => file.endsWith('.json'))
    .map((file) => basename(file, '.json'))
    .filter(isContextName)
    .toSorted()

export const listContexts = (main = mainProfilePath()): readonly Context[] => {
  const names = savedNames(main)
  const hasMain = existsSync(main)
  const target = hasMain && lstatSync(main).isSymbolicLink() ? resolve(dirname(main), readlinkSync(main)) : ''
  const saved = names.map((name) => {
    const path = contextPath(name, main)
    return { name, path, isCurrent: resolve(path) === target }
  })
  if (!hasMain || saved.some(({ isCurrent }) => isCurrent)) return saved
  return [{ name: unusedName('default', names), path: main, isCurrent: true }, ...saved]
}

const link = (path: string, target: string): void => {
  const temporary = `${path}.${String(process.pid)}`
  rmSync(temporary, { force: true })
  symlinkSync(relative(dirname(path), target), temporary)
  renameSync(temporary, path)
}

const linkCurrent = (name: string): void => {
  link(mainProfilePath(), contextPath(name))
  link(epochPath(mainProfilePath()), epochPath(contextPath(name)))
}

const copyContext = (from: string, name: string): void => {
  mkdirSync(contextsFolder(), { recursive: true, mode: 0o700 })
  if (existsSync(epochPath(from))) writePrivate(epochPath(contextPath(name)), readFileSync(epochPath(from)))
  writePrivate(contextPath(name), readFileSync(from))
}

const removeFiles = (path: string): void => {
  for (const file of [path, epochPath(path)]) rmSync(file, { force: true })
}

/** Makes a context the current one. A plain `profile.json` is saved under its name before it is replaced. */
export const switchContext = (name: string): void => {
  const plain = listContexts().find(({ path }) => path === mainProfilePath())
  if (plain?.name === name) return
  if (plain !== undefined) copyContext(plain.path, plain.name)
  linkCurrent(name)
}

/** Copies first and removes last, so that an interruption loses no login. */
export const renameContext = ({ path, isCurrent }: Context, name: string): void => {
  copyContext(path, name)
  if (isCurrent) linkCurrent(name)
  if (path !== mainProfilePath()) removeFiles(path)
}

export const deleteContext = ({ path, isCurrent }: Context): void => {
  if (isCurrent) removeFiles(mainProfilePath())
  removeFiles(path)
}
