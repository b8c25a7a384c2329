import type * as z from 'zod'
import { ACCESS_ROUTES } from './access-routes.ts'
import { AGENT_UPDATE_ROUTES } from './agent-update-routes.ts'
import { ARCHIVE_ROUTES, BACKUP_HOST_ROUTES, BACKUP_STATUS_ROUTES, DRILL_ROUTES } from './backup-routes.ts'
import { NAMESPACE_ROUTES } from './namespace-routes.ts'
import { ARTIFACT_ROUTES } from './artifact-routes.ts'
import { CLUSTER_ROUTES } from './cluster-routes.ts'
import { CONDITION_ROUTES } from './condition-routes.ts'
import { COORDINATOR_ROUTES, STANDBY_ROUTES } from './coordinator-routes.ts'
import { ETCD_ROUTES } from './etcd-routes.ts'
import { fillPath, type UrlParts } from './fill-path.ts'
import { CLUSTER_RECOVERY_ROUTES } from './cluster-recovery-routes.ts'
import { WORKLOAD_ROUTES } from './workload-routes.ts'
import { HOST_LABEL_ROUTES, HOST_ROUTES } from './host-routes.ts'
import { KUBECONFIG_ROUTES } from './kubeconfig-routes.ts'
import { MAINTENANCE_ROUTES, OS_UPDATE_ROUTES } from './maintenance-routes.ts'
import { MONITORING_ROUTES } from './monitoring-routes.ts'
import { PLAN_ROUTES } from './plan-routes.ts'
import { RELAY_ROUTES } from './relay-routes.ts'
import { RETENTION_ROUTES } from './retention-routes.ts'
import { ROLLOUT_ROUTES } from './rollout-routes.ts'
import { RUN_ROUTES } from './run-routes.ts'
import { SECRET_ROUTES } from './secret-routes.ts'
import { SNAPSHOT_ROUTES } from './snapshot-routes.ts'
import { TARGET_ROUTES } from './target-routes.ts'
import { TEMPLATE_ROUTES } from './template-routes.ts'
import { WEB_PAGE_ROUTES } from './web-page-routes.ts'
import { VOLUME_ROUTES } from './volume-routes.ts'

const ROUTE_TABLE = {
  ...COORDINATOR_ROUTES,
  ...STANDBY_ROUTES,
  ...HOST_ROUTES,
  ...HOST_LABEL_ROUTES,
  ...AGENT_UPDATE_ROUTES,
  ...CLUSTER_ROUTES,
  ...MAINTENANCE_ROUTES,
  ...KUBECONFIG_ROUTES,
  ...RELAY_ROUTES,
  ...OS_UPDATE_ROUTES,
  ...SECRET_ROUTES,
  ...CONDITION_ROUTES,
  ...WORKLOAD_ROUTES,
  ...CLUSTER_RECOVERY_ROUTES,
  ...PLAN_ROUTES,
  ...ROLLOUT_ROUTES,
  ...TEMPLATE_ROUTES,
  ...RUN_ROUTES,
  ...SNAPSHOT_ROUTES,
  ...RETENTION_ROUTES,
  ...ARCHIVE_ROUTES,
  ...BACKUP_STATUS_ROUTES,
  ...BACKUP_HOST_ROUTES,
  ...TARGET_ROUTES,
  ...DRILL_ROUTES,
  ...NAMESPACE_ROUTES,
  ...VOLUME_ROUTES,
  ...ETCD_ROUTES,
  ...ACCESS_ROUTES,
  ...ARTIFACT_ROUTES,
  ...MONITORING_ROUTES,
  ...WEB_PAGE_ROUTES,
}

/** The name of a route, such as `host.approve`. */
export type RouteName = keyof typeof ROUTE_TABLE

type RouteOf<K extends RouteName> = (typeof ROUTE_TABLE)[K]

type ParamNames<P extends string> = P extends `${string}:${infer Name}/${infer Rest}`
  ? Name | ParamNames<`/${Rest}`>
  : P extends `${string}:${infer Name}`
    ? Name
    : never

type RouteParamNames<K extends RouteName> = ParamNames<RouteOf<K>['path']>

/** A route needs a schema for each path parameter, and one for its response unless that isn't JSON. */
type RequiredSchemas<K extends RouteName> = { readonly path: string } & ([RouteParamNames<K>] extends [never]
  ? { readonly params?: never }
  : { readonly params: { readonly [Name in RouteParamNames<K>]: z.ZodType } }) &
  (RouteOf<K> extends { readonly gives: string }
    ? { readonly response?: never }
    : { readonly response: z.ZodType })

/** Every route of the API, by name. */
export const ROUTES: typeof ROUTE_TABLE = ROUTE_TABLE satisfies {
  readonly [K in RouteName]: RequiredSchemas<K>
}

export const ROUTE_NAMES = Object.keys(ROUTES) as readonly RouteName[]

type RouteWith<Fields> = { [K in RouteName]: RouteOf<K> extends Fields ? K : never }[RouteName]

/** The routes that respond with JSON. */
export type JsonRoute = RouteWith<{ readonly response: unknown }>

/** The routes whose body is a file. */
export type FileUploadRoute = RouteWith<{ readonly takes: 'file' }> & JsonRoute

/** The routes that a web session may call. */
export type WebSessionRoute = RouteWith<{ readonly allowsWebSession: true }>

type InputPart<K extends RouteName> = Extract<keyof RouteOf<K>, 'params' | 'query' | 'body'>
type SchemaOutput<S> = S extends z.ZodType
  ? z.output<S>
  : { readonly [Name in keyof S]: SchemaOutput<S[Name]> }

/** The path parameters, query and body that a caller passes to a route. */
export type RouteInput<K extends RouteName> = {
  readonly [Part in InputPart<K>]: RouteOf<K>[Part] extends z.ZodType
    ? z.input<RouteOf<K>[Part]>
    : { readonly [Name in RouteParamNames<K>]: string }
}

/** A route's input as its handler receives it: validated, with defaults applied. */
export type ParsedRouteInput<K extends RouteName> = {
  readonly [Part in InputPart<K>]: SchemaOutput<RouteOf<K>[Part]>
}

export type RouteResponse<K extends JsonRoute> = z.output<RouteOf<K>['response']>

/** Builds the percent-encoded path and query for an API call. The caller sends the body separately. */
export const routeUrl = <K extends RouteName>(name: K, input: RouteInput<K>): string =>
  fillPath(ROUTES[name].path, input as UrlParts)
