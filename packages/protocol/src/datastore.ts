import * as z from 'zod'

/** The database in which a k3s server stores its Kubernetes objects. */
export const DatastoreSchema = z.enum(['sqlite', 'etcd'])
export type Datastore = z.infer<typeof DatastoreSchema>
