// Generates docs/reference/access.md, which lists the routes that each role may use, from the route table.
import { API_ROLES, hasPermission, type Route, ROUTES, type RouteSubject } from '@drover/protocol'
import { writeGenerated } from './generated.ts'

/** What a token scoped to one cluster can access, for each route subject. */
const CLUSTER_TOKEN_SCOPE: Readonly<Record<RouteSubject, string>> = {
  cluster: 'that cluster',
  host: 'its hosts',
  run: 'its runs',
  forecast: 'its plans',
  request: 'its requests',
  snapshot: 'its snapshots',
  firing: 'its schedules',
  certificate: 'its certificates',
  version: 'its versions',
  event: 'its events',
  token: 'its tokens',
  access: 'its tokens',
  caller: 'yes',
  site: 'no',
}

const routes: readonly Route[] = Object.values(ROUTES)
const userRoutes = routes.flatMap((route) => (route.about === undefined ? [] : [route]))
const others = routes.filter(({ about }) => about === undefined)
const lineOf = ({ method, path }: Route): string => `\`${method} ${path}\``
const rows = userRoutes.map(
  (route) =>
    `| ${lineOf(route)} | ${route.summary} | ${API_ROLES.map((role) => (hasPermission(role, route.right) ? 'yes' : '–')).join(' | ')} | ${CLUSTER_TOKEN_SCOPE[route.about]} |`,
)
const open = others.map(
  (route) =>
    `| ${lineOf(route)} | ${route.summary} | ${route.right === 'public' ? 'everyone' : 'the host that has an order for it'} |`,
)

writeGenerated(
  'docs/reference/access.md',
  `# Who may do what

Made from the table of routes by \`node scripts/gen-access-md.ts\`. Everything \`drover\` does goes through these routes with the API token
in your profile. [How to give someone a token](../guides/access.md).

| Role | May |
|---|---|
| \`viewer\`, \`auditor\` | see everything but secrets; change nothing |
| \`operator\` | also plan and approve, take snapshots, add and remove hosts, create tokens for roles up to its own |
| \`admin\` | also delete clusters and snapshots, restore, and read kubeconfigs and copies of the datastore |

The last column is what a token for one cluster (\`--cluster\`) gets, if its role allows the route at all. Everything else looks to it as if
it didn't exist.

| Route | Does | ${API_ROLES.join(' | ')} | For one cluster |
|---|---|${API_ROLES.map(() => '---|').join('')}---|
${rows.join('\n')}

These need no API token:

| Route | Does | Open to |
|---|---|---|
${open.join('\n')}
`,
  'scripts/gen-access-md.ts',
)
