import * as z from 'zod'
import { ClusterNameSchema, NameSchema, OrderIdSchema } from '../base/ids.ts'
import {
  HostRebootBodySchema,
  HostRebootSchema,
  NodeMaintenanceBodySchema,
  RebootBodySchema,
  RebootRolloutBodySchema,
  ShutdownBodySchema,
} from '../maintenance/bodies.ts'
import { DeclareOffBodySchema, OffDeclarationSchema } from '../maintenance/declare-off.ts'
import { PlanSchema } from '../resources/plan.ts'
import { RolloutSchema } from '../rollouts/rollout.ts'
import { NEW_PLAN_DESCRIPTION, type Routes } from './route.ts'
import { OsUpdateScopeSchema } from '../facts/os-updates.ts'

const PLANS_FOR_CLUSTER = {
  method: 'POST',
  right: 'operate',
  about: 'cluster',
  status: 201,
  rate: 'plan',
  allowsWebSession: true,
  params: { name: ClusterNameSchema },
  response: PlanSchema,
  returns: NEW_PLAN_DESCRIPTION,
  errors: ['resource.conflict'],
} as const

const DECLARATION_ERRORS = [
  'declare-off.no-node',
  'declare-off.only-server',
  'declare-off.no-api',
  'host.old-agent',
  'resource.conflict',
] as const

export const MAINTENANCE_ROUTES = {
  'maintenance.drain': {
    ...PLANS_FOR_CLUSTER,
    path: '/api/v1/clusters/:name/drain',
    summary: 'Plan to cordon Nodes and evict their pods; the plan must be approved',
    body: NodeMaintenanceBodySchema,
  },
  'maintenance.uncordon': {
    ...PLANS_FOR_CLUSTER,
    path: '/api/v1/clusters/:name/uncordon',
    summary: 'Plan to let Nodes accept pods again; the plan must be approved',
    body: NodeMaintenanceBodySchema,
  },
  'maintenance.reboot': {
    ...PLANS_FOR_CLUSTER,
    path: '/api/v1/clusters/:name/reboot',
    summary: "Plan a rolling reboot of a cluster's hosts; the plan must be approved",
    body: RebootBodySchema,
  },
  'maintenance.shutdown': {
    ...PLANS_FOR_CLUSTER,
    path: '/api/v1/clusters/:name/shutdown',
    summary: "Plan a snapshot and the poweroff of a cluster's hosts; the plan must be approved",
    body: ShutdownBodySchema,
  },
  'maintenance.reboot-many': {
    method: 'POST',
    path: '/api/v1/reboots',
    right: 'operate',
    about: 'site',
    summary: 'Start a rollout that reboots several clusters, or hosts that are in no cluster',
    status: 201,
    rate: 'apply',
    bodyLimit: 1_048_576,
    body: RebootRolloutBodySchema,
    response: RolloutSchema,
    returns: "The rollout, which has started; it plans each cluster's reboot when its turn comes",
    errors: ['resource.unknown', 'reboot.in-cluster'],
  },
  'maintenance.reboot-host': {
    method: 'POST',
    path: '/api/v1/hosts/:name/reboot',
    right: 'operate',
    about: 'host',
    summary: 'Reboot a host that is in no cluster, at once',
    status: 202,
    allowsWebSession: true,
    params: { name: NameSchema },
    body: HostRebootBodySchema,
    response: HostRebootSchema,
    returns: 'The reboot; poll it by its `id` until it is done',
    errors: ['reboot.in-cluster', 'host.offline', 'host.old-agent', 'resource.conflict'],
  },
  'maintenance.read-reboot': {
    method: 'GET',
    path: '/api/v1/hosts/:name/reboots/:id',
    right: 'read',
    about: 'host',
    summary: 'Get the state of a reboot of one host',
    allowsWebSession: true,
    params: { name: NameSchema, id: OrderIdSchema },
    response: HostRebootSchema,
    returns: 'The reboot',
  },
  'maintenance.declare-off': {
    method: 'POST',
    path: '/api/v1/hosts/:name/declare-off',
    right: 'operate',
    about: 'host',
    summary: 'Declare that a host is off, so that Kubernetes frees its StatefulSet pods and volumes',
    status: 202,
    rate: 'plan',
    params: { name: NameSchema },
    body: DeclareOffBodySchema,
    response: OffDeclarationSchema,
    returns: 'The declaration; poll it by its `id` while it is running',
    errors: [...DECLARATION_ERRORS, 'declare-off.answers', 'declare-off.unchecked'],
  },
  'maintenance.undo-declare-off': {
    method: 'POST',
    path: '/api/v1/hosts/:name/declare-off/undo',
    right: 'operate',
    about: 'host',
    summary: 'Withdraw the declaration that a host is off, without waiting for its return',
    status: 202,
    params: { name: NameSchema },
    response: OffDeclarationSchema,
    returns: 'The withdrawal; poll it by its `id` while it is running',
    errors: DECLARATION_ERRORS,
  },
  'maintenance.read-declare-off': {
    method: 'GET',
    path: '/api/v1/hosts/:name/declare-off/:id',
    right: 'read',
    about: 'host',
    summary: 'Get the state of a declaration that a host is off, or of its withdrawal',
    params: { name: NameSchema, id: OrderIdSchema },
    response: OffDeclarationSchema,
    returns: 'The declaration or withdrawal',
  },
} as const satisfies Routes

const OsUpdateBodySchema = z.strictObject({
  install: OsUpdateScopeSchema.optional().describe(
    "default: the spec's osUpdates.install if that is security, otherwise all",
  ),
  hosts: z.array(NameSchema).min(1).max(1000).optional().describe("default: all of the cluster's hosts"),
})

export const OS_UPDATE_ROUTES = {
  'os-update.plan': {
    method: 'POST',
    path: '/api/v1/clusters/:name/os-updates',
    right: 'operate',
    about: 'cluster',
    summary: "Plan OS updates on a cluster's hosts, regardless of its window; the plan must be approved",
    status: 201,
    rate: 'plan',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    body: OsUpdateBodySchema,
    response: PlanSchema,
    returns: 'The new plan',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
