import { fillPlaceholders, renderTemplate, type TemplateHost } from '@drover/protocol/templates'
import type { HostId } from '@drover/protocol'
import type { TemplateRevision } from '../../core/templates/template.ts'
import type { SpecToPlan } from '../rollouts/specs/plan-specs.ts'

export const placeholderValuesOf = (
  { placeholders }: TemplateRevision,
  host: TemplateHost,
): Record<string, string> =>
  Object.fromEntries(placeholders.map((placeholder) => [placeholder, fillPlaceholders(placeholder, host)]))

type Target = {
  readonly host: TemplateHost & { readonly id: HostId }
  readonly cluster: string
  readonly file: string
}

/** Renders the spec of one host's cluster. */
export const renderBox = (template: TemplateRevision, { host, cluster, file }: Target): SpecToPlan => {
  const { name, revision, version, secrets } = template
  const keepsText = template.hasBooleans !== true
  const { text, files } = renderTemplate(template, { host, cluster, version, keepsText })
  const values = placeholderValuesOf(template, host)
  return {
    cluster,
    file,
    spec: text,
    files,
    keepsDefaults: template.hasDefaults !== true,
    rendered: { host: host.id, select: template.select, template: { name, revision, values, secrets } },
  }
}
