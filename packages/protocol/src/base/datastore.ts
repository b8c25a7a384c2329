import * as z from 'zod'

/** The database in which a k3s server stores its Kubernetes objects. */
export const DatastoreSchema = z.enum(['sqlite', 'etcd'])
export type Datastore = z.infer<typeof DatastoreSchema>

/** An etcd id as a decimal string, because ids go up to 2^64 and don't fit in a JSON number. */
export const EtcdIdSchema = z.string().regex(/^[0-9]{1,20}$/)

/** The maximum number of etcd members that a host reports. */
export const MAX_ETCD_MEMBERS = 16
