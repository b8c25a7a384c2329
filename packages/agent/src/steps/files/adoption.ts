// The part of the k3s.adopt step that backs up k3s's original files, takes over the spec's files and reports
// their secrets.
import { DroverError, K3S_LAYOUT, type Role, textDigest } from '@drover/protocol'
import { renderSecretOptions, SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { namedSecretValues, type SecretValues, substituteSecrets } from '@drover/protocol/secrets'
import { stripK3sFlagVariables } from '../../core/k3s/settings/service-changes.ts'
import { isConfigDropIn } from '../../core/k3s/settings/startup.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { envFileOf, unitFileOf } from '../../host/read/k3s-markers.ts'
import type { DesiredFile } from '../../core/k3s/install/config-files.ts'
import { renderFileRecord } from '../../core/k3s/install/markers.ts'
import { readAdoptableFiles } from '../../host/read/adoptable-files.ts'
import { FILE_RECORD_PATH, hashOfRegularFile } from '../../host/read/spec-files.ts'
import type { StepContext } from '../shared/step.ts'

/** The directory that keeps the original files of an adopted k3s. */
const ORIGINALS_DIR = absolutePath(K3S_LAYOUT.beforeDrover)
const DROP_INS = absolutePath(K3S_LAYOUT.dropIns)
const DROVER_FILES: readonly string[] = [K3S_LAYOUT.dropIn, K3S_LAYOUT.adopted, SECRET_OPTIONS_PATH]

const configFiles = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const names = ((await host.files.list(DROP_INS)) ?? []).filter(isConfigDropIn)
  return [absolutePath(K3S_LAYOUT.configFile), ...names.map((name) => joinPath(DROP_INS, name))].filter(
    (path) => !DROVER_FILES.includes(path),
  )
}

/** Lists the k3s settings files that Drover didn't write: the unit, the environment file and config files. */
export const listOriginalConfigFiles = async (
  host: HostReader,
  role: Role,
): Promise<readonly AbsolutePath[]> => {
  const unit = unitFileOf(role)
  const text = await host.files.text(unit)
  const all = [
    ...(text === null || hasDroverHeader(text) ? [] : [unit]),
    envFileOf(role),
    ...(await configFiles(host)),
  ]
  const exists = await Promise.all(all.map((path) => host.files.has(path)))
  return all.filter((_, index) => exists[index] === true)
}

/** The path at which an original settings file is kept. */
export const originalBackupPath = (path: AbsolutePath): AbsolutePath =>
  joinPath(ORIGINALS_DIR, path.slice(path.lastIndexOf('/') + 1))

/**
 * Keeps unchanged copies of the original settings files for the operator. They are root-only because they may
 * contain tokens.
 */
export const backUpOriginalConfig = async (host: HostWriter, role: Role): Promise<void> => {
  const text = (await host.files.text(envFileOf(role))) ?? ''
  const isCleared = stripK3sFlagVariables(text) === text
  for (const path of await listOriginalConfigFiles(host, role)) {
    if (path === envFileOf(role) && isCleared && (await host.files.has(originalBackupPath(path)))) continue
    await host.files.makeFolder(ORIGINALS_DIR, 0o700)
    await host.files.copy(path, originalBackupPath(path))
  }
}

/** Removes the original config files, and strips k3s's own settings from the environment file. */
export const clearOriginalConfig = async (host: HostWriter, role: Role): Promise<void> => {
  for (const path of await configFiles(host)) await host.files.remove(path)
  const text = await host.files.text(envFileOf(role))
  if (text === null) return
  const left = stripK3sFlagVariables(text)
  if (left === null) await host.files.remove(envFileOf(role))
  else if (left !== text) await host.files.write(envFileOf(role), left, 0o600)
}

type Context = StepContext<'k3s.adopt'>

/** Reads the values of the secrets that the host must report. Throws if a secret is no longer in k3s's files. */
export const readReportedSecrets = async (host: HostReader, { params }: Context): Promise<SecretValues> => {
  const names = Object.keys(params.reports ?? {})
  if (names.length === 0) return {}
  const { secrets } = await readAdoptableFiles(host, params.role, params.running ?? {})
  return Object.fromEntries(
    names.map((name) => {
      const value = secrets[name]
      if (value === undefined)
        throw new DroverError(
          'k3s.adopt',
          `the value for secret ${name} was removed from k3s's files since the plan was made`,
        )
      return [name, value]
    }),
  )
}

/**
 * Returns the files to write: the drop-in with the secret options, and the record that lists the spec's
 * files. The spec's files themselves aren't changed.
 */
export const filesForSpecFiles = async (
  host: HostReader,
  context: Context,
): Promise<readonly DesiredFile[]> => {
  const { config, files = [] } = context.params
  if (files.length === 0) return []
  const template = renderSecretOptions(config)
  const values = { ...(await readReportedSecrets(host, context)), ...namedSecretValues(context.secrets) }
  const text = template === null ? null : substituteSecrets(template, values, 'yaml')
  const entries = await Promise.all(
    files.map(async ({ path, sha256, secrets }) => {
      const onDisk =
        path === SECRET_OPTIONS_PATH
          ? textDigest(text ?? '')
          : await hashOfRegularFile(host, absolutePath(path))
      if (onDisk === null) throw new DroverError('k3s.adopt', `${path} was removed since the plan was made`)
      return [path, { sha256, ...(secrets === undefined ? {} : { secrets }), onDisk }] as const
    }),
  )
  return [
    ...(text === null ? [] : [{ path: SECRET_OPTIONS_PATH, text, mode: 0o600 }]),
    { path: FILE_RECORD_PATH, text: renderFileRecord({ files: Object.fromEntries(entries) }), mode: 0o600 },
  ]
}
