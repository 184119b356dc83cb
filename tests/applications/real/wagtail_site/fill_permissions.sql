-- Wagtail also renames the type 'edit' to 'change', which would take that right from the editors of 4.2.
-- That can wait: 5.2 goes by permission_id, and its system check renames the type.
UPDATE wagtailcore_grouppagepermission SET permission_id = (
    SELECT p.id FROM auth_permission p JOIN django_content_type t ON t.id = p.content_type_id
    WHERE t.app_label = 'wagtailcore' AND t.model = 'page' AND p.codename = replace(permission_type, 'edit', 'change') || '_page'
);
