import type { ErrorEntry } from './entry.ts'

/** Errors for API requests that are invalid or not allowed in the current state. */
export const API_ERRORS = {
  'request.invalid': {
    status: 400,
    retryable: false,
    cause: "The request doesn't have the form that this route expects.",
    remedy: 'Correct the field that the message names; the reference lists every field.',
  },
  'request.json': {
    status: 400,
    retryable: false,
    cause: "The body isn't strict JSON: it has duplicate keys, __proto__, a BOM, or bytes after the end.",
    remedy: 'Send one plain JSON document.',
  },
  'request.method': {
    status: 405,
    retryable: false,
    cause: 'The route exists, but not for this method.',
    remedy: 'The reference lists every route with its methods.',
  },
  'request.media': {
    status: 415,
    retryable: false,
    cause: "This route doesn't accept a body of this type.",
    remedy: 'Set Content-Type: application/json. A spec may also be sent as it is, with application/yaml.',
  },
  'request.too-large': {
    status: 413,
    retryable: false,
    cause: 'The body is larger than this route accepts.',
    remedy: 'Send less; artifacts have a route of their own.',
  },
  'request.host': {
    status: 421,
    retryable: false,
    cause: "The Host header doesn't match any address of this coordinator.",
    remedy: 'Use an advertised URL, or add this one with `drover init --advertise URL`.',
  },
  'request.rate': {
    status: 429,
    retryable: true,
    cause: 'There were too many requests in a short time, or too many failed tokens from this address.',
    remedy: 'Wait as long as Retry-After says. After failed tokens, use a valid one.',
  },
  'auth.missing': {
    status: 401,
    retryable: false,
    cause: 'The request had no valid API token.',
    remedy:
      'Ask an admin for a new token (`drover token create --role operator`), or run `drover-coordinator recover | drover login` as root on the coordinator.',
  },
  'session.link': {
    status: 410,
    retryable: false,
    cause: 'The link has already been used, or is more than five minutes old.',
    remedy: 'Run `drover open` again.',
  },
  'list.cursor': {
    status: 400,
    retryable: false,
    cause: "The cursor has expired, or it isn't one of this list with these filters.",
    remedy: 'Request the first page again, without a cursor.',
  },
  'live.gone': {
    status: 410,
    retryable: false,
    cause: 'The changes since your overview are no longer available.',
    remedy: 'Fetch a new overview, and follow its changes.',
  },
  'auth.forbidden': {
    status: 403,
    retryable: false,
    cause: "The token doesn't allow this.",
    remedy: 'Use a token that does: `drover token show` says what yours allows.',
  },
  'resource.unknown': {
    status: 404,
    retryable: false,
    cause: 'There is nothing by this name.',
    remedy: 'Run `drover get clusters` or a similar list to see what exists.',
  },
  'resource.conflict': {
    status: 409,
    retryable: false,
    cause: 'It already exists, or it has changed in the meantime.',
    remedy: 'Check its current state, then try again.',
  },
  'idempotency.conflict': {
    status: 409,
    retryable: false,
    cause: 'The Idempotency-Key has already been used with another body.',
    remedy: 'Use a new key.',
  },
  'spec.invalid': {
    status: 422,
    retryable: false,
    cause: 'The cluster spec has errors, so nothing was planned.',
    remedy: 'Correct the lines that have errors.',
  },
  'spec.stale': {
    status: 409,
    retryable: false,
    cause: "The cluster's spec has changed since it was read, so this plan would undo that change.",
    remedy:
      'Nothing was planned. Make your change again on the current spec: repeat the command, or copy your text and reload the page.',
  },
  'forecast.fatal': {
    status: 422,
    retryable: false,
    cause: "The plan has errors, so it can't be approved.",
    remedy: 'Fix them, then plan again.',
  },
  'forecast.stale': {
    status: 409,
    retryable: false,
    cause: 'The plan is out of date: Drover would now do something else.',
    remedy: 'Plan again and approve the new plan.',
  },
  'forecast.hash': {
    status: 409,
    retryable: false,
    cause: "The hash doesn't match the stored plan.",
    remedy: 'Approve the plan that you were shown.',
  },
  'run.not-open': {
    status: 409,
    retryable: false,
    cause: 'The run has ended.',
    remedy: 'Plan again with `drover plan -f SPEC`.',
  },
  'host.in-cluster': {
    status: 409,
    retryable: false,
    cause: 'The host belongs to a cluster.',
    remedy: 'Delete the cluster first, or remove the host from its spec.',
  },
  'host.offline': {
    status: 409,
    retryable: true,
    cause: "The host isn't connected.",
    remedy: 'Run `systemctl status drover-agent` on the host.',
  },
  'host.old-agent': {
    status: 409,
    retryable: false,
    cause: "The host's Drover agent is too old for this. One from before 0.41.0 can only be updated.",
    remedy: 'Update it with `drover upgrade agents`; k3s keeps running.',
  },
  'host.clone': {
    status: 409,
    retryable: true,
    cause: 'Two machines with the key of this host keep taking turns to connect.',
    remedy:
      'Stop the clone, or remove its Drover agent (`install.sh --uninstall`) and run a new join command on it; two minutes later, run `drover approve host NAME`.',
  },
  'artifact.unknown': {
    status: 404,
    retryable: false,
    cause: 'There is no artifact with this hash in the cache.',
    remedy: 'Import it with `drover artifacts import FILE`.',
  },
  'storage.full': {
    status: 503,
    retryable: true,
    cause: "The coordinator can't write to its database.",
    remedy: 'Free some space on its disk; nothing was lost.',
  },
  internal: {
    status: 500,
    retryable: true,
    cause: 'This is a bug in Drover.',
    remedy: 'Please report it; the log has the request ID.',
  },

  // A client that is older than the coordinator.
  'request.level': {
    status: 400,
    retryable: false,
    cause: 'The client asked for an API level that this coordinator no longer serves.',
    remedy:
      "Send the header `Drover-Api-Level: 3`, and make the client ignore fields, states and codes that it doesn't know.",
  },
} as const satisfies Record<string, ErrorEntry>
