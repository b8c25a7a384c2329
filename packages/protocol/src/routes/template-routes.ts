import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'
import { SPEC_BATCH } from '../rollouts/rollout-plan.ts'
import { RolloutIdSchema } from '../rollouts/rollout.ts'
import { SecretNameSchema } from '../secrets/references.ts'
import {
  SecretBodySchema,
  SecretResponseSchema,
  SetSecretResponseSchema,
} from '../secrets/secret-resource.ts'
import {
  TemplateBodySchema,
  TemplateProgressSchema,
  TemplateResponseSchema,
  TemplateSummarySchema,
} from '../templates/resources.ts'
import { RETURNS_PLAN, type Routes } from './route.ts'
import { SNAPSHOT_ROUTES } from './snapshot-routes.ts'

export const TEMPLATE_ROUTES = {
  'template.list': {
    method: 'GET',
    path: '/api/v1/templates',
    right: 'read',
    about: 'site',
    summary: 'List the templates',
    allowsWebSession: true,
    response: z.array(TemplateSummarySchema),
    returns: 'The templates',
  },
  'template.read': {
    method: 'GET',
    path: '/api/v1/templates/:name',
    right: 'read',
    about: 'site',
    summary: "Get a template, with each cluster's revision and health",
    allowsWebSession: true,
    params: { name: NameSchema },
    response: TemplateResponseSchema,
    returns: 'The template',
    errors: ['resource.unknown'],
  },
  'template.plan': {
    method: 'POST',
    path: '/api/v1/templates/:name/rollouts',
    right: 'plan',
    about: 'site',
    summary: 'Begin to plan the rollout of a new or changed template',
    status: 201,
    rate: 'plan',
    bodyLimit: SPEC_BATCH.maxBytes,
    params: { name: NameSchema },
    body: TemplateBodySchema,
    response: TemplateProgressSchema,
    returns: "The rollout's ID; plan its clusters, then have an admin approve it",
    errors: ['spec.invalid'],
  },
  'template.plan-clusters': {
    method: 'POST',
    path: '/api/v1/templates/:name/rollouts/:id/specs',
    right: 'plan',
    about: 'site',
    summary: "Render and plan the next clusters of a template's rollout",
    params: { name: NameSchema, id: RolloutIdSchema },
    response: TemplateProgressSchema,
    returns: 'The progress; repeat the request until all are planned',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'template.delete': {
    method: 'DELETE',
    path: '/api/v1/templates/:name',
    right: 'admin',
    about: 'site',
    summary: 'Delete a template, and cancel its rollouts; its clusters stay as they are',
    params: { name: NameSchema },
    response: TemplateSummarySchema,
    returns: 'The deleted template',
    errors: ['resource.unknown'],
  },
  'template.approve': {
    method: 'POST',
    path: '/api/v1/templates/:name/approval',
    right: 'admin',
    about: 'site',
    summary: "Let a template's settings reach more boxes, although boxes have broken after getting them",
    params: { name: NameSchema },
    response: z.strictObject({ template: z.string(), clusters: z.array(z.string()) }),
    returns: 'The broken boxes whose faults were holding it; empty if nothing was held',
    errors: ['resource.unknown'],
  },
  'template.set-secret': {
    method: 'PUT',
    path: '/api/v1/templates/:name/secrets/:secret',
    right: 'admin',
    about: 'site',
    summary: "Set a secret that a template's clusters share, also before the template exists",
    params: { name: NameSchema, secret: SecretNameSchema },
    body: SecretBodySchema,
    response: SetSecretResponseSchema,
    returns: 'The secret; clusters get a new value once the template is applied again',
  },
  'template.delete-secret': {
    method: 'DELETE',
    path: '/api/v1/templates/:name/secrets/:secret',
    right: 'admin',
    about: 'site',
    summary: 'Delete a shared secret that neither the template nor a cluster uses',
    params: { name: NameSchema, secret: SecretNameSchema },
    response: SecretResponseSchema,
    returns: 'The deleted secret',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'template.replace-box': {
    ...RETURNS_PLAN,
    method: 'POST',
    path: '/api/v1/hosts/:name/box-replacement',
    right: 'admin',
    about: 'site',
    summary:
      "Plan the move of a dead box's cluster to a free host. A pending host is activated, and must reconnect first",
    params: { name: NameSchema },
    body: z.strictObject({
      with: NameSchema.describe('the free host'),
      restore: z.boolean().describe('false: the cluster starts empty, instead of from its newest backup'),
    }),
    errors: SNAPSHOT_ROUTES['snapshot.restore'].errors,
  },
} as const satisfies Routes
