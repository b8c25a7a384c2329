import * as z from 'zod'
import { NameSchema, OrderIdSchema } from '../base/ids.ts'
import {
  HostRebootBodySchema,
  HostRebootSchema,
  NodeMaintenanceBodySchema,
  RebootBodySchema,
  RebootRolloutBodySchema,
  ShutdownBodySchema,
} from '../maintenance/bodies.ts'
import { DeclareOffBodySchema, OffDeclarationSchema } from '../maintenance/declare-off.ts'
import { RolloutSchema } from '../rollouts/rollout.ts'
import { OPERATES_CLUSTER, OPERATES_HOST, RETURNS_PLAN, type Routes } from './route.ts'
import { OsUpdateScopeSchema } from '../facts/os-updates.ts'

const PLANS_FOR_CLUSTER = {
  ...OPERATES_CLUSTER,
  ...RETURNS_PLAN,
  allowsWebSession: true,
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
    ...OPERATES_HOST,
    path: '/api/v1/hosts/:name/reboot',
    summary: 'Reboot a host that is in no cluster, at once',
    status: 202,
    allowsWebSession: true,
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
    ...OPERATES_HOST,
    path: '/api/v1/hosts/:name/declare-off',
    summary: 'Declare that a host is off, so that Kubernetes frees its StatefulSet pods and volumes',
    status: 202,
    rate: 'plan',
    body: DeclareOffBodySchema,
    response: OffDeclarationSchema,
    returns: 'The declaration; poll it by its `id` while it is running',
    errors: [...DECLARATION_ERRORS, 'declare-off.answers', 'declare-off.unchecked'],
  },
  'maintenance.undo-declare-off': {
    ...OPERATES_HOST,
    path: '/api/v1/hosts/:name/declare-off/undo',
    summary: 'Withdraw the declaration that a host is off, without waiting for its return',
    status: 202,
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
    ...PLANS_FOR_CLUSTER,
    path: '/api/v1/clusters/:name/os-updates',
    summary: "Plan OS updates on a cluster's hosts, regardless of its window; the plan must be approved",
    body: OsUpdateBodySchema,
    returns: 'The new plan',
  },
} as const satisfies Routes
