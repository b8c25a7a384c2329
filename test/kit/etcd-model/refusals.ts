/** An etcd error: the gateway's HTTP status, the gRPC code and the message. */
export type EtcdRefusal = { readonly status: number; readonly code: number; readonly message: string }

/** The cluster's state doesn't allow the request. The etcd 3.4 gateway returns 412 for this. */
const failedPrecondition = (message: string): EtcdRefusal => ({
  status: 400,
  code: 9,
  message: `etcdserver: ${message}`,
})

/** The request may succeed later. */
const unavailable = (message: string): EtcdRefusal => ({
  status: 503,
  code: 14,
  message: `etcdserver: ${message}`,
})

/** The errors that etcd returns for membership changes and for requests to a learner. */
export const ETCD_REFUSALS = {
  noMember: { status: 404, code: 5, message: 'etcdserver: member not found' },
  isVoter: failedPrecondition('can only promote a learner member'),
  notInSync: failedPrecondition('can only promote a learner member which is in sync with leader'),
  tooManyLearners: failedPrecondition('too many learner members in cluster'),
  /** etcd has no specific gRPC code for this error. */
  tooFewStarted: {
    status: 500,
    code: 2,
    message: 'etcdserver: re-configuration failed due to not enough started members',
  },
  unhealthy: unavailable('unhealthy cluster'),
  isLearner: unavailable('rpc not supported for learner'),
} as const satisfies Readonly<Record<string, EtcdRefusal>>
