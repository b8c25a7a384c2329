import {
  API_LEVEL,
  API_ROLES,
  type ErrorCode,
  ERRORS,
  routeErrorCodes,
  hasPermission,
  type Route,
  ROUTE_NAMES,
  type RouteName,
  ROUTES,
} from '@drover/protocol'
import { OPENAPI_TAGS } from './tags.ts'

// Builds each route's OpenAPI description from the same definition that the handlers are checked against.

type Json = Readonly<Record<string, unknown>>

/** An OpenAPI operation, as generated from the route's schemas. */
export type OpenApiOperation = {
  readonly parameters?: readonly Json[]
  readonly requestBody?: Json
  readonly responses: Readonly<Record<string, { readonly content?: Json }>>
}

const PROBLEM = { 'application/json': { schema: { $ref: '#/components/schemas/Problem' } } }
const BINARY = { schema: { type: 'string', format: 'binary' } }
const TEXT_CONTENT = { schema: { type: 'string' } }

const MEDIA: Readonly<Record<string, Json>> = {
  'application/json': { schema: { type: 'object' } },
  'text/event-stream': TEXT_CONTENT,
  'text/plain': TEXT_CONTENT,
  'text/x-shellscript': TEXT_CONTENT,
}

/** Describes an error response, listing the cause of each of its codes. */
const errorResponseOf = (status: string, codes: readonly ErrorCode[]): Json => ({
  description: codes.map((code) => `\`${code}\`: ${ERRORS[code].cause}`).join('\n\n'),
  ...(status === '429'
    ? { headers: { 'Retry-After': { description: 'Seconds to wait', schema: { type: 'integer' } } } }
    : {}),
  content: PROBLEM,
})

const errorResponsesOf = (route: Route): Json =>
  Object.fromEntries(
    [...Map.groupBy(routeErrorCodes(route), (code) => String(ERRORS[code].status))].map(([status, codes]) => [
      status,
      errorResponseOf(status, codes),
    ]),
  )

const successResponseOf = (route: Route, responses: OpenApiOperation['responses']): Json => {
  const { status = 200, returns, media } = route
  const body = media === undefined ? responses[String(status)]?.content : { [media]: MEDIA[media] ?? BINARY }
  return { [status]: { description: returns, ...(body === undefined ? {} : { content: body }) } }
}

/** Describes who may call a route, as text and as an OpenAPI security requirement. */
const accessOf = ({ right }: Route): { readonly description: string; readonly security: readonly Json[] } => {
  if (right === 'public') return { description: 'Needs no token.', security: [] }
  if (right === 'ticket')
    return { description: 'Only for the host that has an order for it.', security: [{ ticket: [] }] }
  if (right === 'ssh')
    return { description: 'Needs a token with the ssh right.', security: [{ token: ['ssh'] }] }
  const roles = API_ROLES.filter((role) => hasPermission(role, right))
  return {
    description: `Roles: ${roles.map((role) => `\`${role}\``).join(', ')}.`,
    security: [{ token: roles.slice(0, 1) }],
  }
}

/**
 * Query parameters are strings on the wire. Those that accept only digits are described as integers for
 * clients.
 */
const queryOf = (parameter: Json): Json => {
  const { type, pattern: _pattern, default: filledIn, ...more } = parameter['schema'] as Json
  if (type !== 'integer') return parameter
  return {
    ...parameter,
    schema: { type, ...more, ...(filledIn === undefined ? {} : { default: Number(filledIn) }) },
  }
}

const header = (name: string, description: string): Json => ({
  in: 'header',
  name,
  required: false,
  description,
  schema: { type: 'string' },
})

const LEVEL_HEADER = header(
  'Drover-Api-Level',
  `the level that the client was written for: ${String(API_LEVEL)}, which is also the default. Lower levels are refused`,
)

const headersOf = ({ method, about, returnsSecret, right, gives }: Route): readonly Json[] => [
  ...(right === 'ticket' || gives === 'file' ? [] : [LEVEL_HEADER]),
  ...(method === 'POST' && returnsSecret !== true
    ? [
        header(
          'Idempotency-Key',
          '8 to 128 characters of your choice: a repeated request with the same key is executed only once',
        ),
      ]
    : []),
  ...(about === 'event' ? [header('Last-Event-ID', 'the same as `after`, as browsers send it')] : []),
]

const bodyOf = ({ takes, takesSpec }: Route, body: Json | undefined): Json | undefined => {
  if (takes === 'file') return { required: true, content: { 'application/octet-stream': BINARY } }
  if (body === undefined || takesSpec !== true) return body
  return { ...body, content: { ...(body['content'] as Json), 'application/yaml': TEXT_CONTENT } }
}

/** Converts a route name to the operation ID that generated clients use, e.g. `host.logs` to hostLogs. */
const operationId = (name: RouteName): string =>
  name.replace(/\.(\w)/, (_, letter: string) => letter.toUpperCase())

const describeRoute = (name: RouteName, operation: OpenApiOperation): Json => {
  const route: Route = ROUTES[name]
  const { description, security } = accessOf(route)
  const parameters = [...(operation.parameters ?? []).map(queryOf), ...headersOf(route)]
  const requestBody = bodyOf(route, operation.requestBody)
  return {
    operationId: operationId(name),
    tags: [OPENAPI_TAGS[name.slice(0, name.indexOf('.')) as keyof typeof OPENAPI_TAGS].name],
    summary: route.summary,
    description,
    security,
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(requestBody === undefined ? {} : { requestBody }),
    responses: { ...successResponseOf(route, operation.responses), ...errorResponsesOf(route) },
  }
}

/** Adds the route table's information to the paths of an OpenAPI document, in table order. */
export const describeRoutes = (
  paths: Readonly<Record<string, Readonly<Record<string, OpenApiOperation>>>>,
): Json => {
  const described: Record<string, Record<string, Json>> = {}
  for (const name of ROUTE_NAMES) {
    const { method, path } = ROUTES[name]
    const openApiPath = path.replaceAll(/:(\w+)/g, '{$1}')
    const verb = method.toLowerCase()
    const operation = paths[openApiPath]?.[verb]
    if (operation === undefined) throw new Error(`${method} ${path} is not in the document`)
    described[openApiPath] = { ...described[openApiPath], [verb]: describeRoute(name, operation) }
  }
  return described
}
