import * as z from 'zod'
import { type HostId, type Time, TimeSchema } from '../base/ids.ts'

/** What an effect does to a cluster's users. Only `changes` may be added to a plan after its approval. */
type Harm = 'destroys' | 'disrupts' | 'changes'

/** Every kind of effect with its harm, in the order in which a plan lists them. */
export const EFFECT_HARMS = {
  /** Data may be deleted, and Drover couldn't find out which. `name` says what it couldn't list. */
  'unknown-loss': 'destroys',
  'delete-cluster': 'destroys',
  /** The cluster loses the writes since the snapshot `name`. */
  'restore-snapshot': 'destroys',
  leave: 'destroys',
  /** k3s is uninstalled with all its data. */
  wipe: 'destroys',
  /** The same, but every volume that is on the host by then moves away first. */
  'evacuate-and-wipe': 'destroys',
  'delete-volume': 'destroys',
  /** The claim `name` was on a lost host, and has no backup. */
  'lose-volume': 'destroys',
  /** The claim `name` gets the data of a backup instead of its present data. */
  'replace-volume': 'destroys',
  'remove-addon': 'destroys',
  'delete-snapshot': 'destroys',
  /** The backup of the snapshot `name` is deleted `from` the coordinator, a host or a target. */
  'delete-backup': 'destroys',
  /** The spec's retention no longer keeps some existing backups. */
  'expire-backups': 'destroys',

  'release-cluster': 'disrupts',
  'k3s-version': 'disrupts',
  role: 'disrupts',
  'to-etcd': 'disrupts',
  /** etcd continues from one server's log, because most servers have new addresses. */
  'move-cluster': 'disrupts',
  rotate: 'disrupts',
  'power-off': 'disrupts',
  'os-update': 'disrupts',
  reboot: 'disrupts',
  'move-volume': 'disrupts',
  /** A member is taken out of the cluster, and joins again. */
  rejoin: 'disrupts',
  drain: 'disrupts',
  restart: 'disrupts',
  /** The pods that use the claim `name` are stopped for a while. */
  'stop-application': 'disrupts',
  /** The one-time task `name`, such as an operator's restore, runs again. */
  'repeat-task': 'disrupts',
  'firewall-off': 'disrupts',

  'create-cluster': 'changes',
  adopt: 'changes',
  join: 'changes',
  address: 'changes',
  'restore-namespace': 'changes',
  /** With a namespace, the object `name` is created outside it. It may grant rights in the whole cluster. */
  'restore-outside': 'changes',
  /** The deleted claim `name` gets back its retained volume `to`. */
  'reuse-volume': 'changes',
  /** The claim `name` gets a volume, and had no data to lose. */
  'restore-volume': 'changes',
  /** After a snapshot's restore, the claim `name` gets back the volume that has its current data. */
  'rebind-volume': 'changes',
  /** Revision `to` of the template `name` is applied. */
  revision: 'changes',
  start: 'changes',
  'firewall-on': 'changes',
  /** `name` is a protocol and a port, such as `TCP 443`, and `to` is who may connect. */
  'open-port': 'changes',
  'close-port': 'changes',
  'install-addon': 'changes',
  'update-addon': 'changes',
  'hand-over-addon': 'changes',
  secret: 'changes',
  cordon: 'changes',
  uncordon: 'changes',
  /** k3s's own settings change, and take effect at its next start. */
  settings: 'changes',
  /** `name` is another part of the host's setup, such as its packages or its Node's labels. */
  configure: 'changes',
  /** `name` is a field of the spec that takes effect. */
  spec: 'changes',
} as const satisfies Readonly<Record<string, Harm>>

export type EffectKind = keyof typeof EFFECT_HARMS

/** One difference that a plan makes to a cluster. */
export type Effect = {
  readonly kind: EffectKind
  readonly host?: HostId
  readonly name?: string
  readonly from?: string
  readonly to?: string
  readonly at?: Time
}

/** An effect as the API returns it, with its host's name. */
export const EffectSchema = z
  .strictObject({
    kind: z.enum(Object.keys(EFFECT_HARMS) as [EffectKind, ...EffectKind[]]),
    harm: z.enum(['destroys', 'disrupts', 'changes']),
    host: z.string().optional(),
    name: z.string().optional().describe('the PVC, add-on, port, snapshot or the like'),
    from: z.string().optional().describe('the version, role, address or place before'),
    to: z.string().optional().describe('and afterwards'),
    at: TimeSchema.optional().describe('when the snapshot or backup was taken'),
  })
  .meta({ id: 'Effect' })
