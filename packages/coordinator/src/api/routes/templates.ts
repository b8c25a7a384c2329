import { compareNames, DroverError } from '@drover/protocol'
import { parseTemplate } from '@drover/protocol/templates'
import { requireRollout } from '../../automation/rollouts/save-rollout.ts'
import { deleteTemplate } from '../../automation/templates/delete-template.ts'
import { releaseHeldSettings } from '../../automation/templates/held-settings.ts'
import { planBoxReplacement } from '../../automation/templates/replace-box.ts'
import { createTemplateDraft, planNextBoxes } from '../../automation/templates/plan-template.ts'
import { templateSummaryView, templateView } from '../../automation/templates/template-view.ts'
import { deleteNamedSecret, setNamedSecret } from '../../clusters/named-secrets.ts'
import { templateDraftOf } from '../../clusters/templates.ts'
import { sharedSecretOwner } from '../../store/cluster-secrets.ts'
import { SpecValidationError } from '../middleware/error-handler.ts'
import type { Handlers } from '../types.ts'
import { planResponse } from './helpers/lookups.ts'

export const templateHandlers: Handlers<'template'> = {
  'template.list': (context) =>
    Promise.all(
      [...context.state.templates.keys()]
        .toSorted(compareNames)
        .map((name) => templateSummaryView(context, name)),
    ),

  'template.read': (context, { params }) => templateView(context, params.name),

  'template.plan': async (
    context,
    { params, body: { template: text, files = {}, ...options }, principal, ip },
  ) => {
    const { template, errors } = parseTemplate({ text, files })
    if (template === null) throw new SpecValidationError(errors)
    if (template.name !== params.name)
      throw new DroverError('request.invalid', `the template is called ${template.name}, not ${params.name}`)
    return createTemplateDraft(
      context,
      { ...options, template },
      { by: principal.name, from: ip, scope: null },
    )
  },

  'template.plan-clusters': async (context, { params: { name, id } }) => {
    const rollout = await requireRollout(context, id)
    const draft = templateDraftOf(rollout)
    if (draft?.revision.name !== name)
      throw new DroverError('resource.unknown', `template ${name} has no rollout ${id}`)
    return planNextBoxes(context, rollout, draft)
  },

  'template.delete': async (context, { params, principal }) => {
    const summary = await templateSummaryView(context, params.name)
    await deleteTemplate(context, params.name, principal.name)
    return summary
  },

  'template.approve': async (context, { params: { name }, principal }) => {
    if (!context.state.templates.has(name))
      throw new DroverError('resource.unknown', `there is no template called ${name}`)
    return { template: name, clusters: await releaseHeldSettings(context, name, principal.name) }
  },

  'template.set-secret': (context, { params, body: { value }, principal: { role } }) =>
    setNamedSecret(context, { cluster: sharedSecretOwner(params.name), name: params.secret, value, role }),

  'template.delete-secret': (context, { params, principal: { role } }) =>
    deleteNamedSecret(context, { cluster: sharedSecretOwner(params.name), name: params.secret, role }),

  'template.replace-box': async (context, { params, body, principal, ip }) => {
    const request = {
      dead: params.name,
      successor: body.with,
      restores: body.restore,
      by: principal.name,
      from: ip,
    }
    return planResponse(context, await planBoxReplacement(context, request))
  },
}
