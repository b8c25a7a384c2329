import { parseDocument } from 'yaml'
import { SPEC_SCHEMA_COMMENT, type SpecText } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { inlineFiles } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { jsonText } from '../render/text/json.ts'
import type { OutputFormat } from '../render/text/list-output.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { fetchCluster } from '../queries/resources.ts'

/** Puts the files' contents in place of their names, and keeps the comments. A generated spec names no files. */
const withManifestsInline = ({ text, files, isOriginal }: SpecText): string | null => {
  if (!isOriginal && !text.startsWith(SPEC_SCHEMA_COMMENT)) return `${SPEC_SCHEMA_COMMENT}\n${text}`
  if (Object.keys(files).length === 0) return text
  const document = parseDocument(text, { logLevel: 'silent' })
  if (document.errors.length > 0) return null
  inlineFiles(document, files)
  return document.toString({ lineWidth: 0 })
}

const fetchStoredSpec = async (io: Io, name: string): Promise<object> => {
  const { spec } = await fetchCluster(io, name)
  if (spec !== null) return spec
  throw new CliError(1, `${name} has no approved spec yet`, {
    remedy: `See its plans: drover get plans ${name}`,
  })
}

/** Renders a cluster's approved spec so that `drover apply -f` accepts it, in any folder. */
export const renderSpec = async (io: Io, name: string, output: OutputFormat): Promise<string> => {
  if (output === 'name') throw new CliError(2, `a spec is YAML or JSON: drover get spec ${name} -o yaml`)
  const written =
    output === 'json'
      ? null
      : withManifestsInline(await io.client().call('cluster.spec', { params: { name } }))
  if (written === null) return jsonText(await fetchStoredSpec(io, name))
  // A file gets the exact text, because a manifest may contain tabs.
  return io.columns > 0 ? sanitizeText(written) : written
}
