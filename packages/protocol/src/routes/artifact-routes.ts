import * as z from 'zod'
import { Sha256Schema } from '../base/ids.ts'
import { ArtifactQuerySchema, ArtifactRemovedSchema, ArtifactSchema } from '../resources/artifact.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import { RETURNS_FILE, type Routes } from './route.ts'

export const ARTIFACT_ROUTES = {
  'artifact.list': {
    method: 'GET',
    path: '/api/v1/artifacts',
    right: 'read',
    about: 'site',
    summary: 'List the files in the cache',
    query: ListQuerySchema,
    response: z.array(ArtifactSchema),
    returns: 'The files',
  },
  'artifact.import': {
    method: 'PUT',
    path: '/api/v1/artifacts/:sha256',
    right: 'operate',
    about: 'site',
    summary: 'Import a file; the body is the file itself',
    status: 201,
    takes: 'file',
    bodyLimit: 4_294_967_296,
    params: { sha256: Sha256Schema },
    query: ArtifactQuerySchema,
    response: ArtifactSchema,
    returns: 'The imported file',
    errors: ['binary.hash'],
  },
  'artifact.prefetch': {
    method: 'POST',
    path: '/api/v1/artifacts/prefetch',
    right: 'operate',
    about: 'site',
    summary:
      "Start the download of a k3s release that the next plan will install on the coordinator's network",
    status: 202,
    rate: 'plan',
    body: ArtifactQuerySchema.pick({ version: true, arch: true }),
    response: z.strictObject({ sha256: Sha256Schema.nullable() }),
    returns: "The binary's hash, or null if the release or channel wasn't found",
  },
  'artifact.remove': {
    method: 'DELETE',
    path: '/api/v1/artifacts/:sha256',
    right: 'operate',
    about: 'site',
    summary: 'Remove a file from the cache, unless an open run needs it',
    params: { sha256: Sha256Schema },
    response: ArtifactRemovedSchema,
    returns: 'The removed file, and the clusters whose hosts would have to download it again',
    errors: ['artifact.unknown', 'resource.conflict'],
  },
  'artifact.download': {
    ...RETURNS_FILE,
    method: 'GET',
    path: '/artifacts/sha256/:sha256',
    right: 'public',
    summary: 'Download a file by its hash',
    params: { sha256: Sha256Schema },
    returns: 'The file',
    errors: ['artifact.unknown'],
  },
  'installer.download': {
    method: 'GET',
    path: '/install.sh',
    right: 'public',
    summary: 'Get the install script',
    rate: 'download',
    gives: 'file',
    returns: 'The script',
    media: 'text/x-shellscript',
    errors: ['artifact.unknown'],
  },
} as const satisfies Routes
