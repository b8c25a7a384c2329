/**
 * The kind of resource that a route acts on. A token scoped to one cluster sees only that cluster's
 * resources. `caller` means the caller itself, and `site` means resources that belong to no cluster.
 */
export type RouteSubject =
  | 'cluster'
  | 'host'
  | 'run'
  | 'forecast'
  | 'request'
  | 'snapshot'
  | 'firing'
  | 'certificate'
  | 'version'
  | 'event'
  | 'token'
  | 'access'
  | 'caller'
  | 'site'
