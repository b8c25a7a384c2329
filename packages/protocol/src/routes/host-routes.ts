import * as z from 'zod'
import { HostIdSchema, NameSchema } from '../base/ids.ts'
import {
  ComponentLogsQuerySchema,
  ComponentLogsSchema,
  LogComponentSchema,
} from '../resources/component-logs.ts'
import { HostChecksQuerySchema, HostChecksSchema } from '../resources/host-checks.ts'
import { HostLabelsBodySchema, HostLabelsResponseSchema } from '../resources/host-labels.ts'
import {
  HostLogsQuerySchema,
  HostLogsSchema,
  HostResponseSchema,
  ReplacementBodySchema,
} from '../resources/host.ts'
import { HostsQuerySchema } from '../resources/list-query.ts'
import { HostFirewallRulesSchema } from '../resources/network.ts'
import { OPERATES_HOST, READS_HOST, RETURNS_PLAN, type Routes } from './route.ts'

export const HOST_ROUTES = {
  'host.list': {
    method: 'GET',
    path: '/api/v1/hosts',
    right: 'read',
    about: 'host',
    summary: 'List hosts',
    query: HostsQuerySchema,
    errors: ['list.cursor'],
    response: z.array(HostResponseSchema),
    returns: 'The hosts',
  },
  'host.read': {
    ...READS_HOST,
    path: '/api/v1/hosts/:name',
    summary: 'Get one host',
    allowsWebSession: true,
    response: HostResponseSchema,
    returns: 'The host',
  },
  'host.approve': {
    ...OPERATES_HOST,
    path: '/api/v1/hosts/:name/approve',
    summary: 'Approve a pending host, or release one that was cloned or rolled back',
    allowsWebSession: true,
    response: HostResponseSchema,
    returns: 'The updated host',
    errors: ['resource.conflict', 'host.offline', 'host.clone'],
  },
  'host.admit': {
    method: 'POST',
    path: '/api/v1/admissions',
    right: 'operate',
    about: 'site',
    summary: 'Approve many free hosts at once, which also lets templates create clusters on them',
    body: z.strictObject({
      hosts: z
        .array(HostIdSchema)
        .min(1)
        .max(10_000)
        .describe('IDs, which are derived from the keys of the hosts'),
    }),
    response: z.strictObject({
      admitted: z.array(z.string()).describe("the hosts that weren't admitted before"),
    }),
    returns: 'The names of the hosts',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'host.remove': {
    method: 'DELETE',
    path: '/api/v1/hosts/:name',
    right: 'operate',
    about: 'host',
    summary: "Remove a host that isn't in a cluster",
    allowsWebSession: true,
    params: { name: NameSchema },
    response: HostResponseSchema,
    returns: 'The host, now revoked',
    errors: ['host.in-cluster'],
  },
  'host.replace': {
    ...OPERATES_HOST,
    ...RETURNS_PLAN,
    path: '/api/v1/hosts/:name/replacement',
    summary: 'Plan the replacement of a permanently lost host',
    allowsWebSession: true,
    body: ReplacementBodySchema,
    errors: ['resource.conflict'],
  },
  'host.checks': {
    ...READS_HOST,
    path: '/api/v1/hosts/:name/checks',
    summary: 'Check whether a host meets the requirements of k3s',
    query: HostChecksQuerySchema,
    response: HostChecksSchema,
    returns: 'The checks and their results',
  },
  'host.logs': {
    ...READS_HOST,
    path: '/api/v1/hosts/:name/logs',
    summary: 'Get the last log lines of a service or the kernel on a host',
    allowsWebSession: true,
    query: HostLogsQuerySchema,
    response: HostLogsSchema,
    returns: 'The lines, oldest first',
    errors: ['host.offline', 'step.timeout', 'host.old-agent'],
  },
  'host.component': {
    method: 'GET',
    path: '/api/v1/hosts/:name/logs/:component',
    right: 'read',
    about: 'host',
    summary: 'Get the logs of one k3s component on a host',
    params: { name: NameSchema, component: LogComponentSchema },
    query: ComponentLogsQuerySchema,
    response: ComponentLogsSchema,
    returns: 'The lines, oldest first, and any gaps',
  },
  'host.rules': {
    ...READS_HOST,
    path: '/api/v1/hosts/:name/rules',
    summary: 'Get the firewall rules of a host',
    allowsWebSession: true,
    response: HostFirewallRulesSchema,
    returns: 'The rules',
  },
} as const satisfies Routes

export const HOST_LABEL_ROUTES = {
  'host-label.update': {
    ...OPERATES_HOST,
    path: '/api/v1/hosts/:name/labels',
    summary: "Set or remove a host's labels; changes no cluster until its spec is applied",
    body: HostLabelsBodySchema,
    response: HostLabelsResponseSchema,
    returns: 'The labels, and the clusters that now plan differently',
    errors: ['resource.conflict'],
  },
} as const satisfies Routes
