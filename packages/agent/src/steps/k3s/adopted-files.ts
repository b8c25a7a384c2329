// The part of the k3s.adopt step that takes over the spec's files and reports their secrets.
import { DroverError, textDigest } from '@drover/protocol'
import { renderSecretOptions, SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { namedSecretValues, type SecretValues, substituteSecrets } from '@drover/protocol/secrets'
import type { DesiredFile } from '../../core/k3s/install/config-files.ts'
import { renderFileRecord } from '../../core/k3s/install/file-record.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readAdoptableFiles } from '../../host/read/adoptable-files.ts'
import { FILE_RECORD_PATH, hashOfRegularFile } from '../../host/read/spec-files.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.adopt'>

/** The values of the secrets that the host is to report. Throws if it no longer has one. */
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

/** The drop-in with the secret options, and the record of the spec's files, which stay as they are. */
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
