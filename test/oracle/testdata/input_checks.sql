-- A back reference repeats the text of its group, not the group's constraints.
SELECT 'xx' ~ '(^x)\1', 'xxy' ~ '(x(?=x))\1y', 'go gogo' ~ '(\mgo\M) \1\1', 'xy' ~ '(^x)\1';
