/** The values that a component's flag can parse. */
type ArgumentType = { readonly valid: RegExp; readonly text: string; readonly example: string }

export const INTEGER = { valid: /^-?\d+$/, text: 'a whole number', example: '100' }
export const DURATION = { valid: /^(?:0|(?:[\d.]+(?:[nuµm]?s|m|h))+)$/, text: 'a duration', example: '30s' }
export const BOOLEAN = { valid: /^(?:true|false|[tf01])$/i, text: 'true or false', example: 'false' }

const QUANTITY = String.raw`[\d.]+(?:[mkMGTPE]|[KMGTPE]i|e\d+)?`
const listOf = (item: string, example: string): ArgumentType => ({
  valid: new RegExp(`^(?: *${item} *(?:,|$))*$`),
  text: 'a list',
  example,
})

/** Infers a flag's type from its name. The first matching pattern wins. */
const KUBERNETES_TYPES: readonly (readonly [RegExp, ArgumentType])[] = [
  [/^eviction-(?:hard|soft)$/, listOf(String.raw`[\w.]+<(?:${QUANTITY}|[\d.]+%)`, 'memory.available<100Mi')],
  [/^eviction-soft-grace-period$/, listOf(String.raw`[\w.]+=[\d.hms]*[hms]`, 'memory.available=1m')],
  [/^(?:kube|system)-reserved$/, listOf(String.raw`[\w.-]+ *= *${QUANTITY}`, 'cpu=200m,memory=512Mi')],
  [/^container-log-max-size$/, { valid: new RegExp(`^${QUANTITY}$`), text: 'a size', example: '10Mi' }],
  [
    /^(?:disable-force-detach-on-timeout|profiling|fail-swap-on|leader-elect|rotate-(?:server-)?certificates)$/,
    BOOLEAN,
  ],
  [
    /^(?:v|min-request-timeout|eviction-max-pod-grace-period|pod-max-pids|terminated-pod-gc-threshold)$/,
    INTEGER,
  ],
  [
    /^(?:max-|concurrent-|node-cidr-mask-size|image-gc-|audit-log-max)|-(?:burst|port|seconds|max-files)$/,
    INTEGER,
  ],
  [
    /-(?:period|timeout|ttl|duration|interval|frequency|deadline|wait|backoff|delay|max-token-expiration)$/,
    DURATION,
  ],
]

const ETCD_TYPES: typeof KUBERNETES_TYPES = [
  [/^(?:quota-backend-bytes|heartbeat-interval|election-timeout|snapshot-count|max-[a-z-]+)$/, INTEGER],
  [
    /^auto-compaction-mode$/,
    { valid: /^(?:periodic|revision)$/, text: 'periodic or revision', example: 'periodic' },
  ],
]

/** Returns the type that a flag's name suggests. That is a guess, so a mismatch only gets a warning. */
export const likelyTypeOf = (option: string, flag: string): ArgumentType | undefined =>
  (option === 'etcd-arg' ? ETCD_TYPES : KUBERNETES_TYPES).find(([name]) => name.test(flag))?.[1]

/** Says what a flag takes if its value isn't of the type, and otherwise returns null. */
export const typeMismatchOf = (type: ArgumentType | undefined, flag: string, value: string): string | null =>
  type === undefined || type.valid.test(value)
    ? null
    : `${flag} must be ${type.text}, such as ${flag}=${type.example}`
