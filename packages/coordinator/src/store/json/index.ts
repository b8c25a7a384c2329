export { JSON_DOCUMENTS, REQUEST_DOCUMENTS } from './documents.ts'
export { parseStoredJson, invalidRowError, type StoredJsonRowRef } from './read-json.ts'
export { JSON_VERSION } from './upgrades.ts'
