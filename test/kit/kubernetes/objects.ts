// The fields of Kubernetes objects that the stand-ins and the tests read.

type Strings = Readonly<Record<string, string>>
type Fields = Readonly<Record<string, unknown>>

export type KubeObject<Spec = Fields, Status = Fields> = {
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly uid: string
    readonly resourceVersion: string
    readonly generation?: number
    readonly deletionTimestamp?: string
    readonly labels?: Strings
    readonly annotations?: Strings
    readonly finalizers?: readonly string[]
    readonly managedFields?: readonly { readonly manager: string; readonly operation: string }[]
  }
  readonly spec: Spec
  readonly status: Status
}

type Conditions = readonly { readonly type: string; readonly status: string }[]

export type Taint = { readonly key: string; readonly value?: string; readonly effect: string }

export type Node = KubeObject<
  { readonly unschedulable?: boolean; readonly taints?: readonly Taint[] },
  {
    readonly conditions?: Conditions
    readonly addresses?: readonly { readonly type: string; readonly address: string }[]
  }
>

export type Pod = KubeObject<
  {
    readonly nodeName?: string
    readonly containers: readonly { readonly name: string; readonly image: string }[]
    readonly volumes?: readonly {
      readonly name: string
      readonly hostPath?: { readonly path: string; readonly type?: string }
      readonly persistentVolumeClaim?: { readonly claimName: string }
    }[]
  },
  { readonly phase: string; readonly conditions?: Conditions }
>

export type Claim = KubeObject<
  {
    readonly volumeName?: string
    readonly storageClassName?: string
    readonly accessModes: readonly string[]
    readonly resources: { readonly requests: Strings }
  },
  { readonly phase: string }
>

export type Volume = KubeObject<
  {
    readonly local?: { readonly path: string }
    readonly hostPath?: { readonly path: string }
    readonly persistentVolumeReclaimPolicy: string
    readonly nodeAffinity?: {
      readonly required: {
        readonly nodeSelectorTerms: readonly {
          readonly matchExpressions?: readonly { readonly values?: readonly string[] }[]
        }[]
      }
    }
  },
  { readonly phase: string }
>

export const isReady = ({ status }: Pod | Node): boolean =>
  status.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true

/** Returns the API path of a core object in its namespace. */
export const pathOf = (resource: string, { metadata }: Pick<KubeObject, 'metadata'>): string =>
  `/api/v1/namespaces/${metadata.namespace ?? 'default'}/${resource}/${metadata.name}`
