/** Names that are reserved for Hotspare. */

/** Returns whether the name is reserved, compared as SQLite does. */
export const isSystemName = (name: string): boolean => /^hs_/i.test(name);

export const RESERVED_NAME = "names that begin with hs_ belong to Hotspare; choose another";
