// The part of the application `accounts` that stores files.
import { openFolderStore } from './folder-store.ts'
import { serve } from './serve.ts'

serve({ avatars: openFolderStore('/data/avatars') })
