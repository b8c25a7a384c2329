import { statSync } from 'node:fs'
import { CliError, fileErrorText } from '../cli-error.ts'
import { didYouMean } from '../input/nouns.ts'
import {
  type Context,
  contextPath,
  envValue,
  isContextName,
  listContexts,
  mainProfilePath,
  switchContext,
  unusedName,
} from './contexts.ts'
import { peekProfile, type Profile, readProfileFile, writeProfileFile } from './profile-file.ts'

export { type Profile, ProfileSchema } from './profile-file.ts'

/** Selects a context for one process. `--context` sets it too. */
export const CONTEXT_VARIABLE = 'DROVER_CONTEXT'

export const parseContextName = (text: string): string => {
  if (isContextName(text)) return text
  throw new CliError(2, `${JSON.stringify(text.slice(0, 70))} isn't a valid context name`, {
    remedy: 'Use up to 63 letters, digits, dots, dashes and underscores. List them with drover context list',
  })
}

const requestedName = (): string | null => {
  const name = envValue(CONTEXT_VARIABLE)
  return name === null ? null : parseContextName(name)
}

/** Runs an operation on the profile's files, and explains a failure of the file system. */
export const withProfileFiles = <T>(verb: 'read' | 'write', operation: () => T): T => {
  try {
    return operation()
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(1, `can't ${verb} the profile ${mainProfilePath()}: ${fileErrorText(error)}`, {
      remedy: 'Set DROVER_PROFILE to a file in a folder that you own.',
    })
  }
}

/** Returns the context that commands use: the one that $DROVER_CONTEXT names, or else the current one. */
export const selectedContext = (): Context | undefined => {
  const requested = requestedName()
  return withProfileFiles('read', listContexts).find(({ name, isCurrent }) =>
    requested === null ? isCurrent : name === requested,
  )
}

export const requireContext = (name: string): Context => {
  const all = withProfileFiles('read', listContexts)
  const found = all.find((one) => one.name === name)
  if (found !== undefined) return found
  const names = all.map((one) => one.name)
  throw new CliError(1, `there is no context called ${name}`, {
    remedy: `${names.length === 0 ? '' : `Contexts: ${names.join(', ')}.${didYouMean(name, names)} `}To add it: drover login --context ${name}`,
  })
}

/** Returns the file of the selected context. */
export const profilePath = (): string => {
  const requested = requestedName()
  return selectedContext()?.path ?? (requested === null ? mainProfilePath() : contextPath(requested))
}

const existingProfilePath = (): string => {
  const requested = requestedName()
  if (requested !== null) return requireContext(requested).path
  const all = listContexts()
  const [first] = all
  if (first === undefined || all.some(({ isCurrent }) => isCurrent)) return profilePath()
  throw new CliError(1, 'there is no current context', {
    remedy: `Contexts: ${all.map(({ name }) => name).join(', ')}. Choose one: drover context use ${first.name}`,
  })
}

/** Reads the selected context's profile, or the one at `path`. Throws if other users can read or write it. */
export const readProfile = (path?: string): Profile =>
  withProfileFiles('read', () => readProfileFile(path ?? existingProfilePath()))

/**
 * Reads the selected context's profile, and keeps this process on that context. Otherwise `drover context
 * use` in another terminal would move a running command to another coordinator.
 */
export const readPinnedProfile = (): Profile => {
  const context = selectedContext()
  if (context !== undefined) process.env[CONTEXT_VARIABLE] = context.name
  return readProfile()
}

const nameForUrl = (url: string): string =>
  (URL.parse(url)?.hostname ?? '')
    .replaceAll(/[^A-Za-z0-9.]+/g, '-')
    .slice(0, 58)
    .replaceAll(/^[.-]+|[.-]+$/g, '') || 'coordinator'

const isEmptyOrSameCoordinator = ({ path }: Context, { key }: Profile): boolean =>
  statSync(path).size === 0 || peekProfile(path)?.key === key

/** Chooses the context for a coordinator that isn't the selected one: its existing context, or a new one. */
const otherContextName = (profile: Profile): string => {
  const all = listContexts()
  const requested = requestedName()
  const names = all.map(({ name }) => name)
  if (requested !== null && !names.includes(requested)) return requested
  return (
    all.find((one) => isEmptyOrSameCoordinator(one, profile))?.name ??
    unusedName(nameForUrl(profile.url), names)
  )
}

const saveInContext = (profile: Profile): void => {
  const selected = selectedContext()
  if (selected !== undefined && isEmptyOrSameCoordinator(selected, profile))
    return writeProfileFile(profile, selected.path)
  if (requestedName() === null && listContexts().length === 0)
    return writeProfileFile(profile, mainProfilePath())
  const name = otherContextName(profile)
  writeProfileFile(profile, listContexts().find((one) => one.name === name)?.path ?? contextPath(name))
  switchContext(name)
  if (requestedName() !== null) process.env[CONTEXT_VARIABLE] = name
}

/**
 * Saves a profile in the selected context, or at `path`. It never replaces the login of another coordinator:
 * in that case the profile gets a context of its own, which becomes the current one.
 */
export const writeProfile = (profile: Profile, path?: string): void =>
  withProfileFiles('write', () =>
    path === undefined ? saveInContext(profile) : writeProfileFile(profile, path),
  )

/** Returns a line that names the selected context after a login, or nothing if there is no other. */
export const contextNotice = (): string => {
  const name = selectedContext()?.name ?? ''
  const others = listContexts().filter((one) => one.name !== name)
  const [other] = others
  if (other === undefined) return ''
  return `This is the context ${name}. You are still logged in to ${others.map((one) => one.name).join(', ')}; to switch: drover context use ${other.name}\n`
}
